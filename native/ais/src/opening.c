#include "opening.h"

bool opening_create(struct opening *opening) {
    struct object *object = object_create(opening->session, opening->kind);
    if (object == NULL) return false;
    opening->handle = object->handle;
    opening->number = object->number;
    return true;
}

static void notify_done(struct session *session, const struct kind *kind, SaUint64T handle,
                      void (*done)(void *object, const void *reply), const void *reply) {
    void *object = done == NULL ? NULL : object_find(session, kind, handle);
    if (object != NULL) done(object, reply);
}

static void call_arrived(void *about, const void *reply) {
    const struct opening *opening = about;
    notify_done(opening->session, opening->kind, opening->handle, opening->done, reply);
}

SaAisErrorT opening_call(struct opening *opening, SaTimeT timeout, SaUint64T *handle) {
    struct session *session = opening->session;
    if (opening->handle == 0) return SA_AIS_ERR_NO_MEMORY;
    SaAisErrorT error = session_call(session, opening->open, opening->request, timeout, call_arrived, opening);
    if (error == SA_AIS_OK) *handle = opening->handle;
    else object_close_handle(session, opening->kind, opening->handle);
    if (error == SA_AIS_ERR_TIMEOUT && timeout > 0) session_call_background(session, opening->close, &opening->number);
    return error;
}

struct opened_callback {
    struct callback callback;
    void (*opened)(SaInvocationT invocation, SaUint64T handle, SaAisErrorT error);
    const struct kind *kind;
    void (*done)(void *object, const void *reply);
    SaInvocationT invocation;
    SaUint64T handle;
    SaAisErrorT error;
};

static void answered(struct callback *callback, SaAisErrorT error, const void *reply) {
    struct opened_callback *open = (struct opened_callback *)callback;
    open->error = error;
    if (error == SA_AIS_OK) {
        notify_done(callback->session, open->kind, open->handle, open->done, reply);
    } else {
        object_close_handle(callback->session, open->kind, open->handle);
        open->handle = 0;
    }
}

static void run(struct callback *callback) {
    const struct opened_callback *open = (struct opened_callback *)callback;
    open->opened(open->invocation, open->handle, open->error);
}

SaAisErrorT opening_start(struct opening *opening, SaInvocationT invocation,
                          void (*opened)(SaInvocationT invocation, SaUint64T handle, SaAisErrorT error)) {
    struct session *session = opening->session;
    if (opening->handle == 0) return SA_AIS_ERR_NO_MEMORY;
    struct opened_callback *callback = callback_create(session, sizeof *callback, run);
    if (callback != NULL) {
        callback->callback.answered = answered;
        callback->opened = opened;
        callback->kind = opening->kind;
        callback->done = opening->done;
        callback->invocation = invocation;
        callback->handle = opening->handle;
    }
    SaAisErrorT error = session_start(session, opening->open, opening->request, callback);
    if (error != SA_AIS_OK) object_close_handle(session, opening->kind, opening->handle);
    return error;
}
