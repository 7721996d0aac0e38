/* Opens and closes the objects of a library handle: checkpoints, channels, queues and lock resources. */
#include "library.h"

struct pending_open {
    struct callback callback;
    struct opening opening;
    const struct kind *kind;
    SaUint64T handle;
};

static SaAisErrorT arrived(void *about, const void *reply) {
    const struct pending_open *open = about;
    struct object *object = object_find(open->callback.session, open->kind, open->handle);
    if (object != NULL && open->kind->opened != NULL) open->kind->opened(object, reply);
    return SA_AIS_OK;
}

static void answered(struct callback *callback, const void *reply) {
    struct pending_open *open = (struct pending_open *)callback;
    if (callback->error == SA_AIS_OK) arrived(open, reply);
    else object_close_handle(callback->session, open->kind, open->handle);
}

static void run(struct callback *callback) {
    const struct pending_open *open = (struct pending_open *)callback;
    open->opening.callback(open->opening.invocation, callback->error == SA_AIS_OK ? open->handle : 0, callback->error);
}

SaAisErrorT object_open(struct session *session, const struct kind *kind, uint32_t flags, const void *request,
                        uint32_t *number, struct opening opening) {
    bool is_async = opening.handle == NULL;
    if (is_async && opening.callback == NULL) return SA_AIS_ERR_INIT;
    struct object *object = object_create(session, kind);
    if (object == NULL) return SA_AIS_ERR_NO_MEMORY;
    object->flags = flags;
    *number = object->number;
    struct pending_open open = {{.session = session, .answered = answered, .run = run}, opening, kind, object->handle};
    SaAisErrorT error;
    if (is_async) error = session_start(session, kind->open, request, callback_copy(session, &open, sizeof open));
    else error = session_call(session, kind->open, request, opening.timeout, arrived, &open);
    if (error != SA_AIS_OK) object_close_handle(session, kind, open.handle);
    else if (!is_async) *opening.handle = open.handle;
    /* The open may still succeed. */
    if (error == SA_AIS_ERR_TIMEOUT && opening.timeout > 0) session_call_background(session, kind->close, number);
    return error;
}

SaAisErrorT handle_close(const struct kind *kind, SaUint64T handle) {
    ENTER(struct object *object, object_enter(kind, handle));
    object_close(object);
    return object_call(object, kind->close, &object->number);
}
