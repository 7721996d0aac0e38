/* Additions of B.03.01 over B.01.01: limits, and capacity thresholds, which are not supported. */
#include "msg.h"

static SaAisErrorT limits_arrived(void *limits, const void *reply) {
    const struct msg_limits_reply *in_force = reply;
    if (in_force->bytes != 0) *(struct msg_limits_reply *)limits = *in_force;
    return SA_AIS_OK;
}

SaAisErrorT saMsgLimitGet(SaMsgHandleT msgHandle, SaMsgLimitIdT limitId, SaLimitValueT *limitValue) {
    if (limitValue == NULL || limitId < SA_MSG_MAX_PRIORITY_AREA_SIZE_ID || limitId > SA_MSG_MAX_REPLY_SIZE_ID)
        return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct msg *msg, session_enter(&MSG, msgHandle));
    /* The limits of a daemon that reports none. */
    struct msg_limits_reply got = {.bytes = 1024 * 1024 * 1024, .queues = 4096, .groups = 1024, .group_queues = 1024};
    TRY(session_call(&msg->session, &MSG_TRACK_STOP, &(struct msg_name_request){0}, SA_TIME_END, limits_arrived, &got));
    const SaUint64T limits[] = {
        [SA_MSG_MAX_PRIORITY_AREA_SIZE_ID] = got.bytes,
        [SA_MSG_MAX_QUEUE_SIZE_ID] = got.bytes,
        [SA_MSG_MAX_NUM_QUEUES_ID] = got.queues,
        [SA_MSG_MAX_NUM_QUEUE_GROUPS_ID] = got.groups,
        [SA_MSG_MAX_NUM_QUEUES_PER_GROUP_ID] = got.group_queues,
        [SA_MSG_MAX_MESSAGE_SIZE_ID] = MAX_MESSAGE,
        [SA_MSG_MAX_REPLY_SIZE_ID] = MAX_MESSAGE,
    };
    limitValue->uint64Value = limits[limitId];
    return SA_AIS_OK;
}

/* Only a message's data counts towards the queue size. */
SaAisErrorT saMsgMetadataSizeGet(SaMsgHandleT msgHandle, SaUint32T *metadataSize) {
    if (metadataSize == NULL) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct msg *msg, session_enter(&MSG, msgHandle));
    *metadataSize = 0;
    return SA_AIS_OK;
}

static SaAisErrorT not_supported(SaMsgQueueHandleT handle, const void *argument) {
    if (argument == NULL) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct queue *queue, queue_enter(handle));
    return SA_AIS_ERR_NOT_SUPPORTED;
}

SaAisErrorT saMsgQueueCapacityThresholdsSet(SaMsgQueueHandleT queueHandle, const SaMsgQueueThresholdsT *thresholds) {
    return not_supported(queueHandle, thresholds);
}

SaAisErrorT saMsgQueueCapacityThresholdsGet(SaMsgQueueHandleT queueHandle, SaMsgQueueThresholdsT *thresholds) {
    return not_supported(queueHandle, thresholds);
}
