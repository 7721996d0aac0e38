#include <stdio.h>
#include <string.h>

#include "arguments.h"
#include "lck.h"
#include "messages/lck_operations.h"
#include "opening.h"

/* Per resource; see plugins/lck/lock-space.ts. */
enum { MAX_LOCKS = 4096 };

static void noticed(struct session *session, uint32_t notice, const void *body, size_t length) {
    if (notice == LCK_WAITER) lck_waiter(session, body, length);
    else if (notice == LCK_STRIPPED) lck_stripped(session, body, length);
}

const struct library LCK = {
    .service = "lck",
    .max_message = 65536,
    .version = {'B', 3, 1},
    .lowest_major = AIS_OPENAIS ? 0 : 1,
    .highest_major = 3,
    .size = sizeof(struct lck),
    .callbacks = offsetof(struct lck, callbacks),
    .callbacks_size = sizeof(SaLckCallbacksT),
    .noticed = noticed,
};

SaAisErrorT saLckInitialize(SaLckHandleT *lckHandle, const SaLckCallbacksT *lckCallbacks, SaVersionT *version) {
    return session_initialize(&LCK, lckHandle, lckCallbacks, version);
}

SaAisErrorT saLckSelectionObjectGet(SaLckHandleT lckHandle, SaSelectionObjectT *selectionObject) {
    return session_selection_object_get(&LCK, lckHandle, selectionObject);
}

SaAisErrorT saLckDispatch(SaLckHandleT lckHandle, SaDispatchFlagsT dispatchFlags) {
    return session_dispatch(&LCK, lckHandle, dispatchFlags);
}

SaAisErrorT saLckFinalize(SaLckHandleT lckHandle) { return session_finalize(&LCK, lckHandle); }

SaAisErrorT saLckOptionCheck(SaLckHandleT lckHandle, SaLckOptionsT *lckOptions) {
    struct lck *lck;
    if (lckOptions == NULL) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = session_enter(&LCK, lckHandle, &lck);
    if (error != SA_AIS_OK) return error;
    *lckOptions = SA_LCK_OPT_ORPHAN_LOCKS | (AIS_OPENAIS ? 0 : SA_LCK_OPT_DEADLOCK_DETECTION);
    return session_leave(lck, SA_AIS_OK);
}

SaAisErrorT saLckLimitGet(SaLckHandleT lckHandle, SaLckLimitIdT limitId, SaLimitValueT *limitValue) {
    struct lck *lck;
    if (limitValue == NULL || limitId != SA_LCK_MAX_NUM_LOCKS_ID) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = session_enter(&LCK, lckHandle, &lck);
    if (error != SA_AIS_OK) return error;
    limitValue->uint64Value = MAX_LOCKS;
    return session_leave(lck, SA_AIS_OK);
}

/* ---- Resources ---- */

static void resource_closed(struct object *object) {
    for (struct object *next, *one = object->session->objects; one != NULL; one = next) {
        next = one->next;
        if (one->kind == &LOCK && ((struct lock *)one)->resource == object->number) object_close(one);
    }
}

const struct kind RESOURCE = {.size = sizeof(struct object), .closed = resource_closed};

/* Validates the arguments, enters the library handle, and prepares the open request. */
static SaAisErrorT begin_open(SaLckHandleT handle, const SaNameT *name, SaLckResourceOpenFlagsT flags,
                              struct lck_open_request *request, struct opening *opening, struct lck **lck) {
    SaAisErrorT error = name_bytes(name, &request->name);
    if (error != SA_AIS_OK) return error;
    if ((flags & ~(SaLckResourceOpenFlagsT)SA_LCK_RESOURCE_CREATE) != 0) return SA_AIS_ERR_BAD_FLAGS;
    error = session_enter(&LCK, handle, lck);
    if (error != SA_AIS_OK) return error;
    char *owner = (*lck)->owner;
    if (owner[0] == '\0') {
        snprintf(owner, sizeof((*lck)->owner), "%s.%llx", wire_process((*lck)->session.wire), (unsigned long long)handle);
    }
    request->create = flags != 0;
    request->process = (struct proto_bytes){owner, strlen(owner)};
    *opening = (struct opening){&(*lck)->session, &RESOURCE, &LCK_OPEN, request, &LCK_CLOSE, NULL, 0, 0};
    return SA_AIS_OK;
}

SaAisErrorT saLckResourceOpen(SaLckHandleT lckHandle, const SaNameT *lockResourceName,
                              SaLckResourceOpenFlagsT resourceFlags, SaTimeT timeout,
                              SaLckResourceHandleT *lockResourceHandle) {
    struct lck_open_request request = {0};
    struct opening opening;
    struct lck *lck;
    if (lockResourceHandle == NULL) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = begin_open(lckHandle, lockResourceName, resourceFlags, &request, &opening, &lck);
    if (error != SA_AIS_OK) return error;
    if (opening_create(&opening)) request.resource = opening.number;
    return session_leave(lck, opening_call(&opening, lenient_timeout(timeout), lockResourceHandle));
}

SaAisErrorT saLckResourceOpenAsync(SaLckHandleT lckHandle, SaInvocationT invocation, const SaNameT *lockResourceName,
                                   SaLckResourceOpenFlagsT resourceFlags) {
    struct lck_open_request request = {0};
    struct opening opening;
    struct lck *lck;
    SaAisErrorT error = begin_open(lckHandle, lockResourceName, resourceFlags, &request, &opening, &lck);
    if (error != SA_AIS_OK) return error;
    if (lck->callbacks.saLckResourceOpenCallback == NULL) return session_leave(lck, SA_AIS_ERR_INIT);
    if (opening_create(&opening)) request.resource = opening.number;
    return session_leave(lck, opening_start(&opening, invocation, lck->callbacks.saLckResourceOpenCallback));
}

/* Makes a call on an entered resource, and leaves it. */
static SaAisErrorT call_service(struct object *resource, const struct operation *operation) {
    struct lck_resource_request request = {resource->number};
    return object_leave(resource, session_call(resource->session, operation, &request, SA_TIME_END, NULL, NULL));
}

SaAisErrorT saLckResourceClose(SaLckResourceHandleT lockResourceHandle) {
    struct object *resource;
    SaAisErrorT error = object_enter(&RESOURCE, lockResourceHandle, &resource);
    if (error != SA_AIS_OK) return error;
    object_close(resource);
    return call_service(resource, &LCK_CLOSE);
}

SaAisErrorT saLckLockPurge(SaLckResourceHandleT lockResourceHandle) {
    struct object *resource;
    SaAisErrorT error = object_enter(&RESOURCE, lockResourceHandle, &resource);
    return error == SA_AIS_OK ? call_service(resource, &LCK_PURGE) : error;
}
