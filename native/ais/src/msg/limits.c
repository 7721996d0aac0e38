/* Additions of B.03.01 over B.01.01: limits, and capacity thresholds, which are not supported. */
#include "msg.h"

SaAisErrorT saMsgLimitGet(SaMsgHandleT msgHandle, SaMsgLimitIdT limitId, SaLimitValueT *limitValue) {
    const SaUint64T gibibyte = 1024 * 1024 * 1024;
    const SaUint64T limits[] = {
        [SA_MSG_MAX_PRIORITY_AREA_SIZE_ID] = gibibyte,
        [SA_MSG_MAX_QUEUE_SIZE_ID] = gibibyte,
        [SA_MSG_MAX_NUM_QUEUES_ID] = 4096,
        [SA_MSG_MAX_NUM_QUEUE_GROUPS_ID] = 1024,
        [SA_MSG_MAX_NUM_QUEUES_PER_GROUP_ID] = 1024,
        [SA_MSG_MAX_MESSAGE_SIZE_ID] = MAX_MESSAGE,
        [SA_MSG_MAX_REPLY_SIZE_ID] = MAX_MESSAGE,
    };
    if (limitValue == NULL || limitId < SA_MSG_MAX_PRIORITY_AREA_SIZE_ID || limitId > SA_MSG_MAX_REPLY_SIZE_ID)
        return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct msg *msg, session_enter(&MSG, msgHandle));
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
