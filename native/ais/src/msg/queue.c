/* Opening, closing, unlinking and querying queues. */
#include "../opening.h"
#include "msg.h"

const struct kind QUEUE = {.size = sizeof(struct queue), .freed = queue_freed};

SaAisErrorT queue_enter(SaMsgQueueHandleT handle, struct queue **queue) {
    SaAisErrorT error = object_enter(&QUEUE, handle, queue);
    return error != SA_AIS_OK || !(*queue)->closing ? error : object_leave(*queue, SA_AIS_ERR_BAD_HANDLE);
}

/* ---- Open ---- */

struct queue_opening {
    struct opening opening;
    struct msg_open_request request;
    struct msg_attributes attributes;
    uint64_t sizes[PRIORITIES];
    struct msg *msg;
};

static SaAisErrorT read_attributes(struct queue_opening *opening, const SaMsgQueueCreationAttributesT *given) {
    for (int priority = 0; priority < PRIORITIES; priority++) {
        if (given->size[priority] > MAX_SERVICE_SIZE) return SA_AIS_ERR_INVALID_PARAM;
        opening->sizes[priority] = given->size[priority];
    }
    if (given->retentionTime < 0) return SA_AIS_ERR_INVALID_PARAM;
    if ((given->creationFlags & ~(SaUint32T)SA_MSG_QUEUE_PERSISTENT) != 0) return SA_AIS_ERR_BAD_FLAGS;
    opening->attributes = (struct msg_attributes){
        .flags = given->creationFlags,
        .size = {opening->sizes, PRIORITIES},
        .retention = given->retentionTime,
    };
    opening->request.create = &opening->attributes;
    return SA_AIS_OK;
}

/* Validates the arguments, enters the library handle, and creates the queue object and its request. */
static SaAisErrorT begin(struct queue_opening *opening, SaMsgHandleT handle, const SaNameT *name,
                         const SaMsgQueueCreationAttributesT *attributes, SaMsgQueueOpenFlagsT flags, bool calls_back) {
    const SaMsgQueueOpenFlagsT known = SA_MSG_QUEUE_CREATE | SA_MSG_QUEUE_RECEIVE_CALLBACK | SA_MSG_QUEUE_EMPTY;
    *opening = (struct queue_opening){.request.flags = flags};
    SaAisErrorT error = name_bytes(name, &opening->request.name);
    if (error != SA_AIS_OK) return error;
    if ((flags & ~known) != 0) return SA_AIS_ERR_BAD_FLAGS;
    if (((flags & SA_MSG_QUEUE_CREATE) != 0) != (attributes != NULL)) return SA_AIS_ERR_INVALID_PARAM;
    if (attributes != NULL) error = read_attributes(opening, attributes);
    if (error == SA_AIS_OK) error = session_enter(&MSG, handle, &opening->msg);
    if (error != SA_AIS_OK) return error;
    const SaMsgCallbacksT *callbacks = &opening->msg->callbacks;
    bool has_callbacks =
        ((flags & SA_MSG_QUEUE_RECEIVE_CALLBACK) == 0 || callbacks->saMsgMessageReceivedCallback != NULL) &&
        (!calls_back || callbacks->saMsgQueueOpenCallback != NULL);
    if (!has_callbacks) return session_leave(opening->msg, SA_AIS_ERR_INIT);
    opening->opening = (struct opening){
        .session = &opening->msg->session,
        .kind = &QUEUE,
        .open = &MSG_OPEN,
        .request = &opening->request,
        .close = &MSG_CLOSE,
    };
    if (!opening_create(&opening->opening)) return session_leave(opening->msg, SA_AIS_ERR_NO_MEMORY);
    opening->request.queue = opening->opening.number;
    return SA_AIS_OK;
}

SaAisErrorT saMsgQueueOpen(SaMsgHandleT msgHandle, const SaNameT *queueName,
                           const SaMsgQueueCreationAttributesT *creationAttributes, SaMsgQueueOpenFlagsT openFlags,
                           SaTimeT timeout, SaMsgQueueHandleT *queueHandle) {
    struct queue_opening opening;
    if (queueHandle == NULL) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = begin(&opening, msgHandle, queueName, creationAttributes, openFlags, false);
    if (error != SA_AIS_OK) return error;
    return session_leave(opening.msg, opening_call(&opening.opening, lenient_timeout(timeout), queueHandle));
}

SaAisErrorT saMsgQueueOpenAsync(SaMsgHandleT msgHandle, SaInvocationT invocation, const SaNameT *queueName,
                                const SaMsgQueueCreationAttributesT *creationAttributes,
                                SaMsgQueueOpenFlagsT openFlags) {
    struct queue_opening opening;
    SaAisErrorT error = begin(&opening, msgHandle, queueName, creationAttributes, openFlags, true);
    if (error != SA_AIS_OK) return error;
    return session_leave(opening.msg,
                         opening_start(&opening.opening, invocation, opening.msg->callbacks.saMsgQueueOpenCallback));
}

/* ---- Close ---- */

SaAisErrorT queue_close(struct queue *queue) {
    struct session *session = queue->object.session;
    queue->closing = true;
    session_wake(session);
    SaAisErrorT error = queue_give_back(queue);
    object_close(queue);
    struct msg_queue_request request = {queue->object.number};
    if (error == SA_AIS_OK) error = session_call(session, &MSG_CLOSE, &request, SA_TIME_END, NULL, NULL);
    return object_leave(queue, error);
}

SaAisErrorT queue_release(struct queue *queue) {
    queue->closing = true;
    session_wake(queue->object.session);
    SaAisErrorT error = queue_settle(queue);
    if (error == SA_AIS_OK && queue->kept != NULL) return queue_close(queue);
    object_close(queue);
    return object_leave(queue, error);
}

SaAisErrorT saMsgQueueClose(SaMsgQueueHandleT queueHandle) {
    struct queue *queue;
    SaAisErrorT error = queue_enter(queueHandle, &queue);
    return error == SA_AIS_OK ? queue_close(queue) : error;
}

SaAisErrorT saMsgQueueRetentionTimeSet(SaMsgQueueHandleT queueHandle, SaTimeT *retentionTime) {
    struct queue *queue;
    if (retentionTime == NULL || *retentionTime < 0) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = queue_enter(queueHandle, &queue);
    if (error != SA_AIS_OK) return error;
    struct msg_retention_request request = {queue->object.number, *retentionTime};
    struct session *session = queue->object.session;
    return object_leave(queue, session_call(session, &MSG_RETENTION_SET, &request, SA_TIME_END, NULL, NULL));
}

/* ---- By name ---- */

SaAisErrorT saMsgQueueUnlink(SaMsgHandleT msgHandle, const SaNameT *queueName) {
    struct msg *msg;
    struct msg_name_request request;
    SaAisErrorT error = name_bytes(queueName, &request.name);
    if (error == SA_AIS_OK) error = session_enter(&MSG, msgHandle, &msg);
    if (error != SA_AIS_OK) return error;
    return session_leave(msg, session_call(&msg->session, &MSG_UNLINK, &request, SA_TIME_END, NULL, NULL));
}

static void status_arrived(void *about, const void *message) {
    const struct msg_status *reply = message;
    const struct msg_attributes *attributes = reply->attributes;
    SaMsgQueueStatusT *status = about;
    if (attributes == NULL) return;
    *status = (SaMsgQueueStatusT){
        .creationFlags = attributes->flags,
        .retentionTime = attributes->retention,
        .closeTime = reply->close_time,
    };
    for (size_t priority = 0; priority < PRIORITIES; priority++) {
        SaMsgQueueUsageT *usage = &status->saMsgQueueUsage[priority];
        if (priority < attributes->size.count) usage->queueSize = attributes->size.items[priority];
        if (priority >= reply->usage.count) continue;
        usage->queueUsed = reply->usage.items[priority].used;
        usage->numberOfMessages = reply->usage.items[priority].messages;
    }
}

SaAisErrorT saMsgQueueStatusGet(SaMsgHandleT msgHandle, const SaNameT *queueName, SaMsgQueueStatusT *queueStatus) {
    struct msg *msg;
    struct msg_name_request request;
    if (queueStatus == NULL) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = name_bytes(queueName, &request.name);
    if (error == SA_AIS_OK) error = session_enter(&MSG, msgHandle, &msg);
    if (error != SA_AIS_OK) return error;
    return session_leave(
        msg, session_call(&msg->session, &MSG_STATUS, &request, SA_TIME_END, status_arrived, queueStatus));
}
