/* Library handles, and the service's notices. */
#include "msg.h"

static void queue_received(struct msg *msg, uint32_t number);

static void noticed(struct session *session, uint32_t notice, const void *body, size_t length) {
    struct msg *msg = (struct msg *)session;
    struct proto_memory memory = {0};
    union {
        struct msg_received received;
        struct msg_group_changed changed;
        struct msg_lost lost;
    } decoded = {0};
    if (notice == MSG_RECEIVED && proto_read(&msg_received_type, body, length, &memory, &decoded)) {
        queue_received(msg, decoded.received.queue);
    } else if (notice == MSG_GROUP_CHANGED && proto_read(&msg_group_changed_type, body, length, &memory, &decoded)) {
        group_changed(msg, &decoded.changed);
    } else if (notice == MSG_LOST && proto_read(&msg_lost_type, body, length, &memory, &decoded)) {
        struct queue *queue = object_numbered(session, &QUEUE, decoded.lost.queue);
        if (queue != NULL) object_close(queue);
        session_wake(session);
    }
    proto_free(&memory);
}

static void freed(struct session *session) {
    group_forget_all((struct msg *)session);
}

const struct library MSG = {
    .service = "msg",
    .max_message = 1024 * 1024,
    .version = {'B', 3, 1},
    .lowest_major = AIS_OPENAIS ? 0 : 1,
    .highest_major = 3,
    .size = sizeof(struct msg),
    .callbacks = offsetof(struct msg, callbacks),
    .callbacks_size = sizeof(SaMsgCallbacksT),
    .noticed = noticed,
    .freed = freed,
};

SaAisErrorT saMsgInitialize(SaMsgHandleT *msgHandle, const SaMsgCallbacksT *msgCallbacks, SaVersionT *version) {
    return session_initialize(&MSG, msgHandle, msgCallbacks, version);
}

SaAisErrorT saMsgSelectionObjectGet(SaMsgHandleT msgHandle, SaSelectionObjectT *selectionObject) {
    return session_selection_object_get(&MSG, msgHandle, selectionObject);
}

SaAisErrorT saMsgDispatch(SaMsgHandleT msgHandle, SaDispatchFlagsT dispatchFlags) {
    return session_dispatch(&MSG, msgHandle, dispatchFlags);
}

/* Finds a queue with messages that were taken, or are being taken, and that the program has not received. */
static struct queue *queue_holding(struct msg *msg) {
    for (struct object *object = msg->session.objects; object != NULL; object = object->next)
        if (queue_holds((struct queue *)object)) return (struct queue *)object;
    return NULL;
}

SaAisErrorT saMsgFinalize(SaMsgHandleT msgHandle) {
    for (;;) {
        struct msg *msg;
        SaAisErrorT error = session_enter(&MSG, msgHandle, &msg);
        if (error != SA_AIS_OK) return error;
        struct queue *queue = queue_holding(msg);
        SaMsgQueueHandleT handle = queue == NULL ? 0 : queue->object.handle;
        session_leave(msg, SA_AIS_OK);
        if (handle == 0) return session_finalize(&MSG, msgHandle);
        if (queue_enter(handle, &queue) == SA_AIS_OK) queue_release(queue);
    }
}

/* ---- Receive callbacks ---- */

struct received_callback {
    struct callback callback;
    SaMsgQueueHandleT queue;
};

static bool received_valid(struct callback *callback) {
    return object_find(callback->session, &QUEUE, ((struct received_callback *)callback)->queue) != NULL;
}

static void received_run(struct callback *callback) {
    struct msg *msg = (struct msg *)callback->session;
    msg->callbacks.saMsgMessageReceivedCallback(((struct received_callback *)callback)->queue);
}

static void queue_received(struct msg *msg, uint32_t number) {
    struct queue *queue = object_numbered(&msg->session, &QUEUE, number);
    if (queue == NULL || msg->callbacks.saMsgMessageReceivedCallback == NULL) return;
    struct received_callback *received = callback_create(&msg->session, sizeof *received, received_run);
    if (received == NULL) return;
    received->callback.valid = received_valid;
    received->queue = queue->object.handle;
    session_queue(received);
}
