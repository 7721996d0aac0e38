#include "arguments.h"
#include "lck.h"
#include "messages/lck_operations.h"

const struct kind LOCK = {.size = sizeof(struct lock)};

static SaAisErrorT check_request(SaLckLockModeT mode, SaLckLockFlagsT flags) {
    if (mode != SA_LCK_PR_LOCK_MODE && mode != SA_LCK_EX_LOCK_MODE) return SA_AIS_ERR_INVALID_PARAM;
    const SaLckLockFlagsT known = SA_LCK_LOCK_NO_QUEUE | SA_LCK_LOCK_ORPHAN;
    return (flags & ~known) == 0 ? SA_AIS_OK : SA_AIS_ERR_BAD_FLAGS;
}

/* Creates a lock and fills in its request. The id is written at once, so that another thread can cancel the request with it. */
static struct lock *create_lock(struct object *resource, struct lck_lock_request *request, SaLckLockIdT *id) {
    struct lock *lock = object_create(resource->session, &LOCK);
    if (lock == NULL) return NULL;
    lock->resource = request->resource = resource->number;
    request->lock = lock->object.number;
    /* openais has no deadlock detection; its programs release locks in the waiter callback. */
    request->patient = AIS_OPENAIS;
    *id = lock->object.handle;
    return lock;
}

/* Ends a request that was not granted. */
static void refuse(struct session *session, SaLckLockIdT id, SaLckLockStatusT status) {
    struct lock *lock = object_find(session, &LOCK, id);
    if (lock == NULL) return;
    if (!AIS_OPENAIS || (status != SA_LCK_LOCK_NOT_QUEUED && status != SA_LCK_LOCK_ORPHANED)) {
        object_close(lock);
        return;
    }
    struct lck *lck = (struct lck *)session;
    SaLckLockIdT *place = &lck->refused[lck->refused_count++ % REFUSED_KEPT];
    object_close_handle(session, &LOCK, *place);
    *place = id;
    lock->is_refused = true;
}

struct asked {
    struct session *session;
    SaLckLockIdT id;
    SaLckLockStatusT status;
};

static void decided(void *about, const void *reply) {
    struct asked *asked = about;
    asked->status = (SaLckLockStatusT)((const struct lck_lock_reply *)reply)->status;
    if (asked->status != SA_LCK_LOCK_GRANTED) refuse(asked->session, asked->id, asked->status);
}

SaAisErrorT saLckResourceLock(SaLckResourceHandleT lockResourceHandle, SaLckLockIdT *lockId, SaLckLockModeT lockMode,
                              SaLckLockFlagsT lockFlags, SaLckWaiterSignalT waiterSignal, SaTimeT timeout,
                              SaLckLockStatusT *lockStatus) {
    struct object *resource;
    if (lockId == NULL || lockStatus == NULL) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = check_request(lockMode, lockFlags);
    if (error == SA_AIS_OK) error = object_enter(&RESOURCE, lockResourceHandle, &resource);
    if (error != SA_AIS_OK) return error;
    struct lck_lock_request request = {.mode = lockMode, .flags = lockFlags, .signal = waiterSignal};
    if (create_lock(resource, &request, lockId) == NULL) return object_leave(resource, SA_AIS_ERR_NO_MEMORY);
    struct session *session = resource->session;
    struct asked asked = {session, *lockId, SA_LCK_LOCK_GRANTED};
    /* With a timeout of 0 openais grants what is free, and times out otherwise. */
    bool is_try = AIS_OPENAIS && timeout == 0;
    if (is_try) request.flags |= SA_LCK_LOCK_NO_QUEUE;
    error = session_call(session, &LCK_LOCK, &request, is_try ? SA_TIME_END : timeout, decided, &asked);
    bool would_wait = asked.status == SA_LCK_LOCK_NOT_QUEUED && (lockFlags & SA_LCK_LOCK_NO_QUEUE) == 0;
    if (error == SA_AIS_OK && would_wait) error = SA_AIS_ERR_TIMEOUT;
    if (error == SA_AIS_OK) *lockStatus = asked.status;
    else object_close_handle(session, &LOCK, asked.id);
    /* Withdraws the request, and releases the lock if a grant is already in flight. */
    if (error == SA_AIS_ERR_TIMEOUT && timeout > 0) {
        session_call_background(session, &LCK_UNLOCK, &(struct lck_unlock_request){request.lock});
    }
    return object_leave(resource, error);
}

struct grant {
    struct callback callback;
    SaInvocationT invocation;
    SaLckResourceHandleT resource;
    SaLckLockIdT lock;
    SaLckLockStatusT status;
    SaAisErrorT error;
};

static void grant_answered(struct callback *callback, SaAisErrorT error, const void *reply) {
    struct grant *grant = (struct grant *)callback;
    grant->error = error;
    if (reply != NULL) grant->status = (SaLckLockStatusT)((const struct lck_lock_reply *)reply)->status;
    if (grant->status != SA_LCK_LOCK_GRANTED) refuse(callback->session, grant->lock, grant->status);
}

static bool grant_valid(struct callback *callback) {
    return object_find(callback->session, &RESOURCE, ((struct grant *)callback)->resource) != NULL;
}

static void grant_run(struct callback *callback) {
    const struct grant *grant = (struct grant *)callback;
    const struct lck *lck = (struct lck *)callback->session;
    lck->callbacks.saLckLockGrantCallback(grant->invocation, grant->status, grant->error);
}

SaAisErrorT saLckResourceLockAsync(SaLckResourceHandleT lockResourceHandle, SaInvocationT invocation,
                                   SaLckLockIdT *lockId, SaLckLockModeT lockMode, SaLckLockFlagsT lockFlags,
                                   SaLckWaiterSignalT waiterSignal) {
    struct object *resource;
    if (lockId == NULL) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = check_request(lockMode, lockFlags);
    if (error == SA_AIS_OK) error = object_enter(&RESOURCE, lockResourceHandle, &resource);
    if (error != SA_AIS_OK) return error;
    struct session *session = resource->session;
    const SaLckCallbacksT *callbacks = &((struct lck *)session)->callbacks;
    if (callbacks->saLckLockGrantCallback == NULL) return object_leave(resource, SA_AIS_ERR_INIT);
    struct lck_lock_request request = {.mode = lockMode, .flags = lockFlags, .signal = waiterSignal};
    if (create_lock(resource, &request, lockId) == NULL) return object_leave(resource, SA_AIS_ERR_NO_MEMORY);
    SaLckLockIdT id = *lockId;
    struct grant *grant = callback_create(session, sizeof *grant, grant_run);
    if (grant != NULL) {
        grant->callback.answered = grant_answered;
        grant->callback.valid = grant_valid;
        grant->invocation = invocation;
        grant->resource = lockResourceHandle;
        grant->lock = id;
    }
    error = session_start(session, &LCK_LOCK, &request, grant);
    if (error != SA_AIS_OK) object_close_handle(session, &LOCK, id);
    return object_leave(resource, error);
}

/* ---- Unlocking ---- */

/* An invalid lock id cannot be traced to a library handle, so the error is ERR_NOT_EXIST. */
static SaAisErrorT enter_lock(SaLckLockIdT id, struct lock **lock) {
    return object_enter(&LOCK, id, lock) == SA_AIS_OK ? SA_AIS_OK : SA_AIS_ERR_NOT_EXIST;
}

static void unlocked(void *about, const void *reply) {
    (void)reply;
    object_close(about);
}

SaAisErrorT saLckResourceUnlock(SaLckLockIdT lockId, SaTimeT timeout) {
    struct lock *lock;
    SaAisErrorT error = enter_lock(lockId, &lock);
    if (error != SA_AIS_OK) return error;
    if (lock->is_refused) {
        object_close(lock);
        return object_leave(lock, SA_AIS_OK);
    }
    struct lck_unlock_request request = {lock->object.number};
    timeout = lenient_timeout(timeout);
    return object_leave(lock, session_call(lock->object.session, &LCK_UNLOCK, &request, timeout, unlocked, lock));
}

struct unlock {
    struct callback callback;
    SaInvocationT invocation;
    SaLckLockIdT lock;
    SaAisErrorT error;
};

static void unlock_answered(struct callback *callback, SaAisErrorT error, const void *reply) {
    (void)reply;
    struct unlock *unlock = (struct unlock *)callback;
    const struct lock *lock = object_find(callback->session, &LOCK, unlock->lock);
    if (error == SA_AIS_ERR_NOT_EXIST && lock != NULL && lock->is_refused) error = SA_AIS_OK;
    unlock->error = error;
    if (error == SA_AIS_OK) object_close_handle(callback->session, &LOCK, unlock->lock);
}

static void unlock_run(struct callback *callback) {
    const struct unlock *unlock = (struct unlock *)callback;
    const struct lck *lck = (struct lck *)callback->session;
    lck->callbacks.saLckResourceUnlockCallback(unlock->invocation, unlock->error);
}

SaAisErrorT saLckResourceUnlockAsync(SaInvocationT invocation, SaLckLockIdT lockId) {
    struct lock *lock;
    SaAisErrorT error = enter_lock(lockId, &lock);
    if (error != SA_AIS_OK) return error;
    struct session *session = lock->object.session;
    const SaLckCallbacksT *callbacks = &((struct lck *)session)->callbacks;
    if (callbacks->saLckResourceUnlockCallback == NULL) return object_leave(lock, SA_AIS_ERR_INIT);
    struct unlock *unlock = callback_create(session, sizeof *unlock, unlock_run);
    if (unlock != NULL) {
        unlock->callback.answered = unlock_answered;
        unlock->invocation = invocation;
        unlock->lock = lockId;
    }
    struct lck_unlock_request request = {lock->object.number};
    return object_leave(lock, session_start(session, &LCK_UNLOCK, &request, unlock));
}

/* ---- Notices ---- */

struct waiter_signal {
    struct callback callback;
    SaLckLockIdT lock;
    struct lck_waiter notice;
};

static bool waiter_valid(struct callback *callback) {
    return object_find(callback->session, &LOCK, ((struct waiter_signal *)callback)->lock) != NULL;
}

static void waiter_run(struct callback *callback) {
    const struct waiter_signal *signal = (struct waiter_signal *)callback;
    const struct lck *lck = (struct lck *)callback->session;
    const struct lck_waiter *notice = &signal->notice;
    lck->callbacks.saLckLockWaiterCallback(notice->signal, signal->lock, (SaLckLockModeT)notice->held,
                                           (SaLckLockModeT)notice->requested);
}

void lck_waiter(struct session *session, const void *body, size_t length) {
    struct lck_waiter notice;
    if (!proto_read(&lck_waiter_type, body, length, &(struct proto_memory){0}, &notice)) return;
    const struct lock *lock = object_numbered(session, &LOCK, notice.lock);
    if (lock == NULL || ((struct lck *)session)->callbacks.saLckLockWaiterCallback == NULL) return;
    struct waiter_signal *signal = callback_create(session, sizeof *signal, waiter_run);
    if (signal == NULL) return;
    signal->callback.valid = waiter_valid;
    signal->lock = lock->object.handle;
    signal->notice = notice;
    session_queue(signal);
}

void lck_stripped(struct session *session, const void *body, size_t length) {
    struct lck_stripped notice;
    if (!proto_read(&lck_stripped_type, body, length, &(struct proto_memory){0}, &notice)) return;
    struct lock *lock = object_numbered(session, &LOCK, notice.lock);
    if (lock != NULL) object_close(lock);
}
