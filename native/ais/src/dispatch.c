#include <stdlib.h>
#include <string.h>

#include "runtime.h"

void *callback_create(struct session *session, size_t size, void (*run)(struct callback *callback)) {
    struct callback *callback = calloc(1, size);
    if (callback == NULL) return NULL;
    callback->session = session;
    callback->run = run;
    return callback;
}

void *callback_copy(struct session *session, const void *model, size_t size) {
    struct callback *callback = malloc(size);
    if (callback == NULL) return NULL;
    memcpy(callback, model, size);
    callback->session = session;
    return callback;
}

void callback_drop(void *dropped) {
    struct callback *callback = dropped;
    if (callback->freed != NULL) callback->freed(callback);
    free(callback);
}

void session_queue(void *queued) {
    struct callback *callback = queued;
    if (callback == NULL) return;
    struct session *session = callback->session;
    selection_resume(session);
    struct callback *last = session->last_callback;
    struct callback **link = &session->callbacks;
    if (last != NULL && last->priority <= callback->priority) link = &last->next;
    while (*link != NULL && (*link)->priority <= callback->priority) link = &(*link)->next;
    callback->next = *link;
    *link = callback;
    if (callback->next == NULL) session->last_callback = callback;
}

/* Removes the callback that follows `previous`, or the first for NULL. */
static struct callback *take_after(struct session *session, struct callback *previous) {
    struct callback **link = previous == NULL ? &session->callbacks : &previous->next;
    struct callback *taken = *link;
    *link = taken->next;
    if (taken->next == NULL) session->last_callback = previous;
    return taken;
}

static struct callback *take_first(struct session *session) { return take_after(session, NULL); }

static bool is_valid(struct callback *callback) {
    if (callback->object != 0 && object_find(callback->session, NULL, callback->object) == NULL) return false;
    return callback->valid == NULL || callback->valid(callback);
}

enum readiness readiness_of(struct session *session) {
    bool asks = session->state == SESSION_OPEN && session->library->readiness != NULL;
    return asks ? session->library->readiness(session) : RUNS_CALLBACKS;
}

bool dispatch_is_due(void *about) {
    struct session *session = about;
    while (session->callbacks != NULL && !is_valid(session->callbacks)) callback_drop(take_first(session));
    enum readiness readiness = readiness_of(session);
    if (session->state == SESSION_LOST || readiness == ENDS_SESSION) return true;
    return readiness == RUNS_CALLBACKS && session->callbacks != NULL;
}

void callbacks_drop(struct session *session) {
    while (session->callbacks != NULL) callback_drop(take_first(session));
}

/* The thread was cancelled in a callback. */
static void run_cancelled(void *cancelled) {
    struct callback *callback = cancelled;
    struct session *session = callback->session;
    cancel_forbid();
    pthread_mutex_lock(&session->lock);
    callback_drop(callback);
    object_leave(session);
}

/* Removes the first callback that this Dispatch may run; NULL if there is none. */
static struct callback *take_due(struct session *session) {
    for (struct callback *previous = NULL, *next; (next = previous == NULL ? session->callbacks : previous->next);) {
        if (!is_valid(next)) callback_drop(take_after(session, previous));
        else if (next->from_dispatch <= session->dispatches) return take_after(session, previous);
        else previous = next;
    }
    return NULL;
}

static void run(struct session *session, struct callback *callback) {
    if (callback->taken != NULL) callback->taken(callback);
    selection_update(session);
    session_unlock(session);
    pthread_cleanup_push(run_cancelled, callback);
    unsigned before = cancel_begin();
    callback->run(callback);
    cancel_end(before);
    pthread_cleanup_pop(0);
    pthread_mutex_lock(&session->lock);
    callback_drop(callback);
}

static bool run_one(struct session *session, SaDispatchFlagsT flags, SaAisErrorT *result) {
    bool asks = session->state == SESSION_OPEN && session->library->dispatching != NULL;
    *result = asks ? session->library->dispatching(session, flags) : SA_AIS_OK;
    if (session->state == SESSION_FINALIZED || readiness_of(session) != RUNS_CALLBACKS) return false;
    struct callback *callback = take_due(session);
    if (callback == NULL) return false;
    run(session, callback);
    return true;
}

static SaAisErrorT run_due(struct session *session, SaDispatchFlagsT flags) {
    SaAisErrorT result;
    bool ran;
    session->dispatches++;
    do {
        session_poll(session);
        for (ran = false; run_one(session, flags, &result) && flags != SA_DISPATCH_ONE;) ran = true;
    } while (ran);
    return result;
}

SaAisErrorT session_dispatch(const struct library *library, SaUint64T handle, SaDispatchFlagsT flags) {
    if (flags != SA_DISPATCH_ONE && flags != SA_DISPATCH_ALL && flags != SA_DISPATCH_BLOCKING) {
        return SA_AIS_ERR_INVALID_PARAM;
    }
    /* Not ENTER: a cancelled thread leaves in its cleanup handler, and with -fexceptions it would leave twice. */
    struct session *session = session_enter(library, handle);
    if (session == NULL) return SA_AIS_ERR_BAD_HANDLE;
    SaAisErrorT result = run_due(session, flags);
    while (flags == SA_DISPATCH_BLOCKING && session->state == SESSION_OPEN) {
        session_wait_cancellable(session, dispatch_is_due, session);
        result = run_due(session, flags);
    }
    bool is_lost = session->state == SESSION_LOST;
    if (is_lost) session->is_loss_known = true;
    object_leave(session);
    return is_lost ? SA_AIS_ERR_LIBRARY : result;
}
