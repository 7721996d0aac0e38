/* Library handles, and the service's notices. */
#include "msg.h"

static void received_run(struct callback *callback) {
    ((struct msg *)callback->session)->callbacks.saMsgMessageReceivedCallback(callback->object);
}

static void queue_received(struct session *session, const void *message) {
    struct object *queue = object_numbered(session, &QUEUE, ((const struct msg_received *)message)->queue);
    if (queue == NULL || ((struct msg *)session)->callbacks.saMsgMessageReceivedCallback == NULL) return;
    struct callback received = {.run = received_run, .object = queue->handle};
    session_queue(callback_copy(session, &received, sizeof received));
}

static void queue_lost(struct session *session, const void *message) {
    struct queue *queue = object_numbered(session, &QUEUE, ((const struct msg_lost *)message)->queue);
    if (queue != NULL) object_close(queue);
    session_wake(session);
}

static void queue_revoked(struct session *session, const void *message) {
    struct queue *queue = object_numbered(session, &QUEUE, ((const struct msg_queue_request *)message)->queue);
    if (queue != NULL) queue->revoked = true;
}

static const struct notice NOTICES[] = {
    {MSG_RECEIVED, &msg_received_type, queue_received},
    {MSG_GROUP_CHANGED, &msg_group_changed_type, group_changed},
    {MSG_LOST, &msg_lost_type, queue_lost},
    {MSG_REVOKED, &msg_queue_request_type, queue_revoked},
    {0},
};

/* Finds a queue with messages that were taken, or are being taken, and that the program has not received. 0 for none. */
static SaMsgQueueHandleT queue_holding(SaMsgHandleT handle) {
    ENTER_OR(0, struct session *session, session_enter(&MSG, handle));
    for (struct object *object = session->object.children; object != NULL; object = object->next)
        if (object->kind == &QUEUE && queue_holds((struct queue *)object)) return object->handle;
    return 0;
}

static void finalizing(SaMsgHandleT handle) {
    for (SaMsgQueueHandleT queue; (queue = queue_holding(handle)) != 0;) queue_close(queue, true);
}

const struct library MSG = {
    .service = "msg",
    .max_message = 1024 * 1024,
    .version = {'B', 3, 1},
    SESSION_TYPE(struct msg),
    .notices = NOTICES,
    .finalizing = finalizing,
};

DEFINE_LIFE_CYCLE(Msg, MSG)
