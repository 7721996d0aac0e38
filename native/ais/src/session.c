#include <stdlib.h>
#include <string.h>

#include "runtime.h"
#include "siblings.h"

/* Weak, so that the simulator can start the counters just below their wrap. */
__attribute__((weak)) uint32_t counter_start = 0;

static void free_session(struct object *object) {
    struct session *session = object->session;
    if (session->library->freed != NULL) session->library->freed(session);
    pthread_mutex_destroy(&session->lock);
    pthread_cond_destroy(&session->received);
    siblings_free(session->siblings);
    free(session->slots);
    free(session->event);
}

const struct kind SESSION = {.freed = free_session};

/* Whether the library supports this version. Writes the library's version back. */
static bool negotiate(const struct library *library, SaVersionT *version) {
    SaVersionT asked = *version;
    *version = library->version;
    return asked.releaseCode == library->version.releaseCode && (AIS_OPENAIS || asked.majorVersion > 0) &&
           asked.majorVersion <= library->version.majorVersion;
}

static SaAisErrorT create_session(const struct library *library, SaUint64T *handle, const void *callbacks) {
    struct session *session = calloc(1, library->size);
    if (session == NULL) return SA_AIS_ERR_NO_MEMORY;
    session->object = (struct object){.kind = &SESSION, .session = session, .users = 1};
    session->library = library;
    session->event = malloc(library->max_message);
    session->siblings = siblings_create(counter_start);
    session->calls_end = &session->calls;
    session->alarms[WIRE_MONOTONIC] = session->alarms[WIRE_REALTIME] = WIRE_NEVER;
    pthread_mutex_init(&session->lock, NULL);
    pthread_cond_init(&session->received, NULL);
    seats_prepare(session);
    if (callbacks != NULL) memcpy((char *)session + library->callbacks, callbacks, library->callbacks_size);
    if (library->created != NULL) library->created(session);
    SaAisErrorT error = SA_AIS_ERR_NO_MEMORY;
    if (session->event != NULL && session->siblings != NULL) error = wire_connect(library->service, library->max_message, &session->wire);
    if (error == SA_AIS_OK && !object_register(&session->object)) {
        wire_close(session->wire);
        error = SA_AIS_ERR_NO_MEMORY;
    }
    if (error == SA_AIS_OK && library->initialized != NULL) library->initialized(wire_origin(session->wire));
    if (error == SA_AIS_OK) *handle = session->object.handle;
    else object_drop(&session->object);
    return error;
}

SaAisErrorT session_initialize(const struct library *library, SaUint64T *handle, const void *callbacks,
                               SaVersionT *version) {
    if (handle == NULL || version == NULL) return SA_AIS_ERR_INVALID_PARAM;
    if (!negotiate(library, version)) return SA_AIS_ERR_VERSION;
    fork_prepare();
    cancel_forbid();
    SaAisErrorT error = create_session(library, handle, callbacks);
    cancel_allow();
    return error;
}

void *session_enter(const struct library *library, SaUint64T handle) {
    struct session *session = object_enter(&SESSION, handle);
    if (session == NULL || session->library == library) return session;
    object_leave(session);
    return NULL;
}

uint32_t session_number(struct session *session) {
    uint32_t number;
    do number = siblings_next_object(session->siblings);
    while (number == 0 || object_numbered(session, NULL, number) != NULL);
    return number;
}

void session_alarm(struct session *session, enum wire_clock clock, int64_t at) {
    selection_resume(session);
    session->alarms[clock] = at;
    /* A wall clock alarm wakes the receiving thread at once, to recompute its deadline. */
    session_wake_by(session, clock == WIRE_MONOTONIC ? at : at == WIRE_NEVER ? WIRE_NEVER : 0);
}

SaAisErrorT session_finalize(const struct library *library, SaUint64T handle) {
    if (library->finalizing != NULL) library->finalizing(handle);
    ENTER(struct session *session, session_enter(library, handle));
    if (session->state == SESSION_OPEN) requests_send(session);
    session->state = SESSION_FINALIZED;
    object_invalidate(&session->object);
    calls_end(session);
    callbacks_drop(session);
    session_wake(session);
    while (session->receiver != NULL) pthread_cond_wait(&session->received, &session->lock);
    selection_close(session);
    wire_close(session->wire);
    session->wire = NULL;
    object_drop(&session->object);
    return SA_AIS_OK;
}
