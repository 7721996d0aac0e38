#include "lck.h"

static void lock_closed(struct object *lock) {
    if (((struct lock *)lock)->is_held) ((struct lck *)lock->session)->held_count--;
}

const struct kind LOCK = {.size = sizeof(struct lock), .closed = lock_closed};

static void set_held(struct session *session, SaLckLockIdT id) {
    struct lock *lock = object_find(session, &LOCK, id);
    if (lock == NULL) return;
    lock->is_held = true;
    ((struct lck *)session)->held_count++;
}

static SaAisErrorT check_request(SaLckLockModeT mode, SaLckLockFlagsT flags) {
    if (mode != SA_LCK_PR_LOCK_MODE && mode != SA_LCK_EX_LOCK_MODE) return SA_AIS_ERR_INVALID_PARAM;
    const SaLckLockFlagsT known = SA_LCK_LOCK_NO_QUEUE | SA_LCK_LOCK_ORPHAN;
    return (flags & ~known) == 0 ? SA_AIS_OK : SA_AIS_ERR_BAD_FLAGS;
}

/* Creates a lock and fills in its request. The id is written at once, so that another thread can cancel the request with it. */
static struct lock *create_lock(struct object *resource, struct lck_lock_request *request, SaLckLockIdT *id) {
    struct lock *lock = object_create(resource, &LOCK);
    if (lock == NULL) return NULL;
    request->resource = resource->number;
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

static SaAisErrorT decided(void *about, const void *reply) {
    struct asked *asked = about;
    asked->status = (SaLckLockStatusT)((const struct lck_lock_reply *)reply)->status;
    if (asked->status != SA_LCK_LOCK_GRANTED) refuse(asked->session, asked->id, asked->status);
    return SA_AIS_OK;
}

SaAisErrorT saLckResourceLock(SaLckResourceHandleT lockResourceHandle, SaLckLockIdT *lockId, SaLckLockModeT lockMode,
                              SaLckLockFlagsT lockFlags, SaLckWaiterSignalT waiterSignal, SaTimeT timeout,
                              SaLckLockStatusT *lockStatus) {
    if (lockId == NULL || lockStatus == NULL) return SA_AIS_ERR_INVALID_PARAM;
    TRY(check_request(lockMode, lockFlags));
    ENTER(struct object *resource, object_enter(&RESOURCE, lockResourceHandle));
    struct lck_lock_request request = {.mode = lockMode, .flags = lockFlags, .signal = waiterSignal};
    if (create_lock(resource, &request, lockId) == NULL) return SA_AIS_ERR_NO_MEMORY;
    struct session *session = resource->session;
    struct asked asked = {session, *lockId, SA_LCK_LOCK_GRANTED};
    /* With a timeout of 0 openais grants what is free, and times out otherwise. */
    bool is_try = AIS_OPENAIS && timeout == 0;
    if (is_try) request.flags |= SA_LCK_LOCK_NO_QUEUE;
    int64_t deadline = is_try ? WIRE_NEVER : deadline_of(timeout);
    SaAisErrorT error = session_call(session, &LCK_LOCK, &request, is_try ? SA_TIME_END : timeout, decided, &asked);
    if (error == SA_AIS_OK && asked.status == SA_LCK_LOCK_GRANTED) {
        /* A grant may have been on its way for so long that the lock has the next holder. */
        error = lease_await(session, deadline);
        if (error == SA_AIS_OK) set_held(session, asked.id);
    }
    bool would_wait = asked.status == SA_LCK_LOCK_NOT_QUEUED && (lockFlags & SA_LCK_LOCK_NO_QUEUE) == 0;
    if (error == SA_AIS_OK && would_wait) error = SA_AIS_ERR_TIMEOUT;
    if (error == SA_AIS_OK) *lockStatus = asked.status;
    else object_close_handle(session, &LOCK, asked.id);
    /* Withdraws the request, and releases the lock if a grant is already in flight. */
    if (error == SA_AIS_ERR_TIMEOUT && timeout > 0) {
        session_call_background(session, &LCK_UNLOCK, &(struct lck_unlock_request){request.lock});
    }
    return error;
}

struct grant {
    struct callback callback;
    SaLckLockIdT lock;
    SaLckLockStatusT status;
};

static void grant_answered(struct callback *callback, const void *reply) {
    struct grant *grant = (struct grant *)callback;
    if (reply != NULL) grant->status = (SaLckLockStatusT)((const struct lck_lock_reply *)reply)->status;
    if (grant->status != SA_LCK_LOCK_GRANTED) refuse(callback->session, grant->lock, grant->status);
}

/* A grant that waited for Dispatch has ended with its session. */
static void grant_taken(struct callback *callback) {
    struct grant *grant = (struct grant *)callback;
    if (grant->status != SA_LCK_LOCK_GRANTED) return;
    callback->error = session_state(callback->session);
    if (callback->error == SA_AIS_OK) set_held(callback->session, grant->lock);
    else grant->status = 0;
}

static void grant_run(struct callback *callback) {
    const struct grant *grant = (struct grant *)callback;
    const struct lck *lck = (struct lck *)callback->session;
    lck->callbacks.saLckLockGrantCallback(callback->invocation, grant->status, callback->error);
}

SaAisErrorT saLckResourceLockAsync(SaLckResourceHandleT lockResourceHandle, SaInvocationT invocation,
                                   SaLckLockIdT *lockId, SaLckLockModeT lockMode, SaLckLockFlagsT lockFlags,
                                   SaLckWaiterSignalT waiterSignal) {
    if (lockId == NULL) return SA_AIS_ERR_INVALID_PARAM;
    TRY(check_request(lockMode, lockFlags));
    ENTER(struct object *resource, object_enter(&RESOURCE, lockResourceHandle));
    struct session *session = resource->session;
    const SaLckCallbacksT *callbacks = &((struct lck *)session)->callbacks;
    if (callbacks->saLckLockGrantCallback == NULL) return SA_AIS_ERR_INIT;
    struct lck_lock_request request = {.mode = lockMode, .flags = lockFlags, .signal = waiterSignal};
    if (create_lock(resource, &request, lockId) == NULL) return SA_AIS_ERR_NO_MEMORY;
    /* The lease begins with the grant, which may be long before the program dispatches. */
    session_watch(session);
    struct grant grant = {
        .callback = {.answered = grant_answered, .taken = grant_taken, .run = grant_run,
                     .invocation = invocation, .object = resource->handle},
        .lock = *lockId,
    };
    SaAisErrorT error = session_start(session, &LCK_LOCK, &request, callback_copy(session, &grant, sizeof grant));
    if (error != SA_AIS_OK) object_close_handle(session, &LOCK, grant.lock);
    return error;
}

/* ---- Unlocking. An invalid lock id cannot be traced to a library handle, so the error is ERR_NOT_EXIST. ---- */

static SaAisErrorT unlocked(void *about, const void *reply) {
    (void)reply;
    object_close(about);
    return SA_AIS_OK;
}

SaAisErrorT saLckResourceUnlock(SaLckLockIdT lockId, SaTimeT timeout) {
    ENTER_OR(SA_AIS_ERR_NOT_EXIST, struct lock *lock, object_enter(&LOCK, lockId));
    if (lock->is_refused) {
        object_close(lock);
        return SA_AIS_OK;
    }
    struct lck_unlock_request request = {lock->object.number};
    timeout = lenient_timeout(timeout);
    return session_call(lock->object.session, &LCK_UNLOCK, &request, timeout, unlocked, lock);
}

struct unlock {
    struct callback callback;
    SaLckLockIdT lock;
};

static void unlock_answered(struct callback *callback, const void *reply) {
    (void)reply;
    struct lock *lock = object_find(callback->session, &LOCK, ((struct unlock *)callback)->lock);
    if (lock == NULL) return;
    if (callback->error == SA_AIS_ERR_NOT_EXIST && lock->is_refused) callback->error = SA_AIS_OK;
    if (callback->error == SA_AIS_OK) object_close(lock);
}

static void unlock_run(struct callback *callback) {
    const struct lck *lck = (struct lck *)callback->session;
    lck->callbacks.saLckResourceUnlockCallback(callback->invocation, callback->error);
}

SaAisErrorT saLckResourceUnlockAsync(SaInvocationT invocation, SaLckLockIdT lockId) {
    ENTER_OR(SA_AIS_ERR_NOT_EXIST, struct lock *lock, object_enter(&LOCK, lockId));
    struct session *session = lock->object.session;
    const SaLckCallbacksT *callbacks = &((struct lck *)session)->callbacks;
    if (callbacks->saLckResourceUnlockCallback == NULL) return SA_AIS_ERR_INIT;
    struct unlock unlock = {{.answered = unlock_answered, .run = unlock_run, .invocation = invocation}, lockId};
    struct lck_unlock_request request = {lock->object.number};
    return session_start(session, &LCK_UNLOCK, &request, callback_copy(session, &unlock, sizeof unlock));
}

/* ---- Notices ---- */

struct waiter_signal {
    struct callback callback;
    struct lck_waiter notice;
};

static void waiter_run(struct callback *callback) {
    const struct waiter_signal *signal = (struct waiter_signal *)callback;
    const struct lck *lck = (struct lck *)callback->session;
    const struct lck_waiter *notice = &signal->notice;
    lck->callbacks.saLckLockWaiterCallback(notice->signal, callback->object, (SaLckLockModeT)notice->held,
                                           (SaLckLockModeT)notice->requested);
}

void lck_waiter(struct session *session, const void *message) {
    const struct lck_waiter *notice = message;
    const struct object *lock = object_numbered(session, &LOCK, notice->lock);
    if (lock == NULL || ((struct lck *)session)->callbacks.saLckLockWaiterCallback == NULL) return;
    struct waiter_signal signal = {{.run = waiter_run, .object = lock->handle}, *notice};
    session_queue(callback_copy(session, &signal, sizeof signal));
}

void lck_stripped(struct session *session, const void *message) {
    struct lock *lock = object_numbered(session, &LOCK, ((const struct lck_stripped *)message)->lock);
    if (lock != NULL) object_close(lock);
}
