/* Opening, closing, unlinking and querying queues. */
#include "msg.h"

const struct kind QUEUE = {.size = sizeof(struct queue), .freed = queue_freed, .open = &MSG_OPEN, .close = &MSG_CLOSE};

struct queue *queue_enter(SaMsgQueueHandleT handle) {
    struct queue *queue = object_enter(&QUEUE, handle);
    if (queue == NULL || !queue->closing) return queue;
    object_leave(queue);
    return NULL;
}

/* ---- Open ---- */

static SaAisErrorT read_attributes(const SaMsgQueueCreationAttributesT *given, struct msg_attributes *attributes,
                                   uint64_t sizes[PRIORITIES]) {
    for (int priority = 0; priority < PRIORITIES; priority++) {
        if (given->size[priority] > MAX_SERVICE_SIZE) return SA_AIS_ERR_INVALID_PARAM;
        sizes[priority] = given->size[priority];
    }
    if (given->retentionTime < 0) return SA_AIS_ERR_INVALID_PARAM;
    if ((given->creationFlags & ~(SaUint32T)SA_MSG_QUEUE_PERSISTENT) != 0) return SA_AIS_ERR_BAD_FLAGS;
    *attributes = (struct msg_attributes){
        .flags = given->creationFlags,
        .size = {sizes, PRIORITIES},
        .retention = given->retentionTime,
    };
    return SA_AIS_OK;
}

static SaAisErrorT open_queue(SaMsgHandleT handle, const SaNameT *name, const SaMsgQueueCreationAttributesT *attributes,
                              SaMsgQueueOpenFlagsT flags, struct opening opening) {
    const SaMsgQueueOpenFlagsT known = SA_MSG_QUEUE_CREATE | SA_MSG_QUEUE_RECEIVE_CALLBACK | SA_MSG_QUEUE_EMPTY;
    struct msg_attributes create;
    uint64_t sizes[PRIORITIES];
    struct msg_open_request request = {.flags = flags, .create = attributes == NULL ? NULL : &create};
    TRY(name_bytes(name, &request.name));
    if ((flags & ~known) != 0) return SA_AIS_ERR_BAD_FLAGS;
    if (((flags & SA_MSG_QUEUE_CREATE) != 0) != (attributes != NULL)) return SA_AIS_ERR_INVALID_PARAM;
    if (attributes != NULL) TRY(read_attributes(attributes, &create, sizes));
    ENTER(struct msg *msg, session_enter(&MSG, handle));
    bool needs_callback = (flags & SA_MSG_QUEUE_RECEIVE_CALLBACK) != 0;
    if (needs_callback && msg->callbacks.saMsgMessageReceivedCallback == NULL) return SA_AIS_ERR_INIT;
    opening.callback = msg->callbacks.saMsgQueueOpenCallback;
    return object_open(&msg->session, &QUEUE, flags, &request, &request.queue, opening);
}

SaAisErrorT saMsgQueueOpen(SaMsgHandleT msgHandle, const SaNameT *queueName,
                           const SaMsgQueueCreationAttributesT *creationAttributes, SaMsgQueueOpenFlagsT openFlags,
                           SaTimeT timeout, SaMsgQueueHandleT *queueHandle) {
    if (queueHandle == NULL) return SA_AIS_ERR_INVALID_PARAM;
    struct opening opening = {.handle = queueHandle, .timeout = lenient_timeout(timeout)};
    return open_queue(msgHandle, queueName, creationAttributes, openFlags, opening);
}

SaAisErrorT saMsgQueueOpenAsync(SaMsgHandleT msgHandle, SaInvocationT invocation, const SaNameT *queueName,
                                const SaMsgQueueCreationAttributesT *creationAttributes,
                                SaMsgQueueOpenFlagsT openFlags) {
    return open_queue(msgHandle, queueName, creationAttributes, openFlags, (struct opening){.invocation = invocation});
}

/* ---- Close ---- */

SaAisErrorT queue_close(SaMsgQueueHandleT handle, bool is_finalizing) {
    ENTER(struct queue *queue, queue_enter(handle));
    queue->closing = true;
    session_wake(queue->object.session);
    SaAisErrorT error = queue_settle(queue);
    bool needs_call = error == SA_AIS_OK && (!is_finalizing || queue->kept != NULL);
    if (needs_call) error = queue_give_back(queue);
    object_close(queue);
    if (!needs_call || error != SA_AIS_OK) return error;
    return object_call(queue, &MSG_CLOSE, &(struct msg_queue_request){queue->object.number});
}

SaAisErrorT saMsgQueueClose(SaMsgQueueHandleT queueHandle) {
    return queue_close(queueHandle, false);
}

SaAisErrorT saMsgQueueRetentionTimeSet(SaMsgQueueHandleT queueHandle, SaTimeT *retentionTime) {
    if (retentionTime == NULL || *retentionTime < 0) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct queue *queue, queue_enter(queueHandle));
    struct msg_retention_request request = {queue->object.number, *retentionTime};
    return object_call(queue, &MSG_RETENTION_SET, &request);
}

/* ---- By name ---- */

SaAisErrorT saMsgQueueUnlink(SaMsgHandleT msgHandle, const SaNameT *queueName) {
    struct msg_name_request request;
    TRY(name_bytes(queueName, &request.name));
    return library_call(&MSG, msgHandle, &MSG_UNLINK, &request);
}

static SaAisErrorT status_arrived(void *about, const void *message) {
    const struct msg_status *reply = message;
    const struct msg_attributes *attributes = reply->attributes;
    SaMsgQueueStatusT *status = about;
    if (attributes == NULL) return SA_AIS_OK;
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
    return SA_AIS_OK;
}

SaAisErrorT saMsgQueueStatusGet(SaMsgHandleT msgHandle, const SaNameT *queueName, SaMsgQueueStatusT *queueStatus) {
    struct msg_name_request request;
    if (queueStatus == NULL) return SA_AIS_ERR_INVALID_PARAM;
    TRY(name_bytes(queueName, &request.name));
    ENTER(struct msg *msg, session_enter(&MSG, msgHandle));
    return session_call(&msg->session, &MSG_STATUS, &request, SA_TIME_END, status_arrived, queueStatus);
}
