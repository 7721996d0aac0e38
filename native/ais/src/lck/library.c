#include <stdio.h>
#include <string.h>

#include "lck.h"

/* The limit per resource of a daemon that reports none. */
enum { FIXED_MAX_LOCKS = 4096 };

static const struct notice NOTICES[] = {
    {LCK_WAITER, &lck_waiter_type, lck_waiter},
    {LCK_STRIPPED, &lck_stripped_type, lck_stripped},
    {LCK_LEASE, &lck_lease_type, lease_renewed},
    {0},
};

const struct library LCK = {
    .service = "lck",
    .max_message = 65536,
    .version = {'B', 3, 1},
    SESSION_TYPE(struct lck),
    .notices = NOTICES,
    .renewal = LCK_LEASE,
    .created = lease_created,
    .initialized = lck_initialized,
    .alarmed = lease_ran_out,
    .readiness = lease_readiness,
    .dispatching = lease_dispatching,
};

DEFINE_LIFE_CYCLE(Lck, LCK)

SaAisErrorT saLckOptionCheck(SaLckHandleT lckHandle, SaLckOptionsT *lckOptions) {
    if (lckOptions == NULL) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct lck *lck, session_enter(&LCK, lckHandle));
    *lckOptions = SA_LCK_OPT_ORPHAN_LOCKS | (AIS_OPENAIS ? 0 : SA_LCK_OPT_DEADLOCK_DETECTION);
    return SA_AIS_OK;
}

static SaAisErrorT limits_arrived(void *value, const void *reply) {
    ((SaLimitValueT *)value)->uint64Value = ((const struct lck_limits_reply *)reply)->resource_locks;
    return SA_AIS_OK;
}

SaAisErrorT saLckLimitGet(SaLckHandleT lckHandle, SaLckLimitIdT limitId, SaLimitValueT *limitValue) {
    if (limitValue == NULL || limitId != SA_LCK_MAX_NUM_LOCKS_ID) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct lck *lck, session_enter(&LCK, lckHandle));
    const struct lck_resource_request none = {0};
    SaAisErrorT error = session_call(&lck->session, &LCK_PURGE, &none, SA_TIME_END, limits_arrived, limitValue);
    if (error != SA_AIS_ERR_BAD_HANDLE) return error;
    TRY(session_state(&lck->session));
    limitValue->uint64Value = FIXED_MAX_LOCKS;
    return SA_AIS_OK;
}

/* ---- Resources ---- */

const struct kind RESOURCE = {.size = sizeof(struct object), .open = &LCK_OPEN, .close = &LCK_CLOSE};

static SaAisErrorT open_resource(SaLckHandleT handle, const SaNameT *name, SaLckResourceOpenFlagsT flags,
                                 struct opening opening) {
    struct lck_open_request request = {.create = flags != 0, .has_clock_ms = true, .clock_ms = lease_clock()};
    TRY(name_bytes(name, &request.name));
    if ((flags & ~(SaLckResourceOpenFlagsT)SA_LCK_RESOURCE_CREATE) != 0) return SA_AIS_ERR_BAD_FLAGS;
    ENTER(struct lck *lck, session_enter(&LCK, handle));
    /* Names this library handle in deadlock detection. */
    char owner[64];
    snprintf(owner, sizeof owner, "%s.%llx", wire_process(lck->session.wire), (unsigned long long)handle);
    request.process = (struct proto_bytes){owner, strlen(owner)};
    opening.callback = lck->callbacks.saLckResourceOpenCallback;
    return object_open(&lck->session, &RESOURCE, flags, &request, &request.resource, opening);
}

SaAisErrorT saLckResourceOpen(SaLckHandleT lckHandle, const SaNameT *lockResourceName,
                              SaLckResourceOpenFlagsT resourceFlags, SaTimeT timeout,
                              SaLckResourceHandleT *lockResourceHandle) {
    if (lockResourceHandle == NULL) return SA_AIS_ERR_INVALID_PARAM;
    struct opening opening = {.handle = lockResourceHandle, .timeout = lenient_timeout(timeout)};
    return open_resource(lckHandle, lockResourceName, resourceFlags, opening);
}

SaAisErrorT saLckResourceOpenAsync(SaLckHandleT lckHandle, SaInvocationT invocation, const SaNameT *lockResourceName,
                                   SaLckResourceOpenFlagsT resourceFlags) {
    return open_resource(lckHandle, lockResourceName, resourceFlags, (struct opening){.invocation = invocation});
}

SaAisErrorT saLckResourceClose(SaLckResourceHandleT lockResourceHandle) {
    return handle_close(&RESOURCE, lockResourceHandle);
}

SaAisErrorT saLckLockPurge(SaLckResourceHandleT lockResourceHandle) {
    ENTER(struct object *resource, object_enter(&RESOURCE, lockResourceHandle));
    return object_call(resource, &LCK_PURGE, &(struct lck_resource_request){resource->number});
}
