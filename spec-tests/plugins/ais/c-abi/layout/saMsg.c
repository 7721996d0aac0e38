#include "facts.h"
#include "saMsg.h"

VALUE(SA_MSG_MESSAGE_DELIVERED_ACK, 0x1);
VALUE(SA_MSG_QUEUE_PERSISTENT, 0x1);
VALUE(SA_MSG_MESSAGE_HIGHEST_PRIORITY, 0);
VALUE(SA_MSG_MESSAGE_LOWEST_PRIORITY, 3);
VALUE(SA_MSG_QUEUE_CREATE, 0x1);
VALUE(SA_MSG_QUEUE_RECEIVE_CALLBACK, 0x2);
VALUE(SA_MSG_QUEUE_EMPTY, 0x4);

TYPE(SaMsgHandleT, SaUint64T);
TYPE(SaMsgQueueHandleT, SaUint64T);
TYPE(SaMsgSenderIdT, SaUint64T);
TYPE(SaMsgAckFlagsT, SaUint32T);
TYPE(SaMsgQueueCreationFlagsT, SaUint32T);
TYPE(SaMsgQueueOpenFlagsT, SaUint32T);

SIZE(SaMsgQueueGroupPolicyT, 4, 4);
VALUE(SA_MSG_QUEUE_GROUP_ROUND_ROBIN, 1);
VALUE(SA_MSG_QUEUE_GROUP_LOCAL_ROUND_ROBIN, 2);
VALUE(SA_MSG_QUEUE_GROUP_LOCAL_BEST_QUEUE, 3);
VALUE(SA_MSG_QUEUE_GROUP_BROADCAST, 4);
SIZE(SaMsgQueueGroupChangesT, 4, 4);
VALUE(SA_MSG_QUEUE_GROUP_NO_CHANGE, 1);
VALUE(SA_MSG_QUEUE_GROUP_ADDED, 2);
VALUE(SA_MSG_QUEUE_GROUP_REMOVED, 3);
VALUE(SA_MSG_QUEUE_GROUP_STATE_CHANGED, 4);
SIZE(SaMsgMessageCapacityStatusT, 4, 4);
VALUE(SA_MSG_QUEUE_CAPACITY_REACHED, 1);
VALUE(SA_MSG_QUEUE_CAPACITY_AVAILABLE, 2);
VALUE(SA_MSG_QUEUE_GROUP_CAPACITY_REACHED, 3);
VALUE(SA_MSG_QUEUE_GROUP_CAPACITY_AVAILABLE, 4);
SIZE(SaMsgStateT, 4, 4);
VALUE(SA_MSG_DEST_CAPACITY_STATUS, 1);
SIZE(SaMsgLimitIdT, 4, 4);
VALUE(SA_MSG_MAX_PRIORITY_AREA_SIZE_ID, 1);
VALUE(SA_MSG_MAX_QUEUE_SIZE_ID, 2);
VALUE(SA_MSG_MAX_NUM_QUEUES_ID, 3);
VALUE(SA_MSG_MAX_NUM_QUEUE_GROUPS_ID, 4);
VALUE(SA_MSG_MAX_NUM_QUEUES_PER_GROUP_ID, 5);
VALUE(SA_MSG_MAX_MESSAGE_SIZE_ID, 6);
VALUE(SA_MSG_MAX_REPLY_SIZE_ID, 7);

SIZE(SaMsgQueueCreationAttributesT, 48, 44);
MEMBER(SaMsgQueueCreationAttributesT, creationFlags, SaMsgQueueCreationFlagsT, 0, 0);
MEMBER(SaMsgQueueCreationAttributesT, size, SaSizeT[SA_MSG_MESSAGE_LOWEST_PRIORITY + 1], 8, 4);
MEMBER(SaMsgQueueCreationAttributesT, retentionTime, SaTimeT, 40, 36);
SIZE(SaMsgQueueUsageT, 24, 20);
MEMBER(SaMsgQueueUsageT, queueSize, SaSizeT, 0, 0);
MEMBER(SaMsgQueueUsageT, queueUsed, SaSizeT, 8, 8);
MEMBER(SaMsgQueueUsageT, numberOfMessages, SaUint32T, 16, 16);
SIZE(SaMsgQueueStatusT, 120, 100);
MEMBER(SaMsgQueueStatusT, creationFlags, SaMsgQueueCreationFlagsT, 0, 0);
MEMBER(SaMsgQueueStatusT, retentionTime, SaTimeT, 8, 4);
MEMBER(SaMsgQueueStatusT, closeTime, SaTimeT, 16, 12);
MEMBER(SaMsgQueueStatusT, saMsgQueueUsage, SaMsgQueueUsageT[SA_MSG_MESSAGE_LOWEST_PRIORITY + 1], 24, 20);
SIZE(SaMsgQueueGroupMemberT, 258, 258);
MEMBER(SaMsgQueueGroupMemberT, queueName, SaNameT, 0, 0);
SIZE(SaMsgQueueGroupNotificationT, 264, 264);
MEMBER(SaMsgQueueGroupNotificationT, member, SaMsgQueueGroupMemberT, 0, 0);
MEMBER(SaMsgQueueGroupNotificationT, change, SaMsgQueueGroupChangesT, 260, 260);
SIZE(SaMsgQueueGroupNotificationBufferT, 24, 12);
MEMBER(SaMsgQueueGroupNotificationBufferT, numberOfItems, SaUint32T, 0, 0);
MEMBER(SaMsgQueueGroupNotificationBufferT, notification, SaMsgQueueGroupNotificationT *, 8, 4);
MEMBER(SaMsgQueueGroupNotificationBufferT, queueGroupPolicy, SaMsgQueueGroupPolicyT, 16, 8);
SIZE(SaMsgMessageT, 40, 28);
MEMBER(SaMsgMessageT, type, SaUint32T, 0, 0);
MEMBER(SaMsgMessageT, version, SaUint32T, 4, 4);
MEMBER(SaMsgMessageT, size, SaSizeT, 8, 8);
MEMBER(SaMsgMessageT, senderName, SaNameT *, 16, 16);
MEMBER(SaMsgMessageT, data, void *, 24, 20);
MEMBER(SaMsgMessageT, priority, SaUint8T, 32, 24);
SIZE(SaMsgQueueThresholdsT, 64, 64);
MEMBER(SaMsgQueueThresholdsT, capacityReached, SaSizeT[SA_MSG_MESSAGE_LOWEST_PRIORITY + 1], 0, 0);
MEMBER(SaMsgQueueThresholdsT, capacityAvailable, SaSizeT[SA_MSG_MESSAGE_LOWEST_PRIORITY + 1], 32, 32);

CALLBACK(SaMsgQueueOpenCallbackT, SaInvocationT, SaMsgQueueHandleT, SaAisErrorT);
CALLBACK(SaMsgQueueGroupTrackCallbackT, const SaNameT *, const SaMsgQueueGroupNotificationBufferT *, SaUint32T,
    SaAisErrorT);
CALLBACK(SaMsgMessageDeliveredCallbackT, SaInvocationT, SaAisErrorT);
CALLBACK(SaMsgMessageReceivedCallbackT, SaMsgQueueHandleT);

SIZE(SaMsgCallbacksT, 32, 16);
MEMBER(SaMsgCallbacksT, saMsgQueueOpenCallback, SaMsgQueueOpenCallbackT, 0, 0);
MEMBER(SaMsgCallbacksT, saMsgQueueGroupTrackCallback, SaMsgQueueGroupTrackCallbackT, 8, 4);
MEMBER(SaMsgCallbacksT, saMsgMessageDeliveredCallback, SaMsgMessageDeliveredCallbackT, 16, 8);
MEMBER(SaMsgCallbacksT, saMsgMessageReceivedCallback, SaMsgMessageReceivedCallbackT, 24, 12);

FUNCTION(saMsgInitialize, SaMsgHandleT *, const SaMsgCallbacksT *, SaVersionT *);
FUNCTION(saMsgSelectionObjectGet, SaMsgHandleT, SaSelectionObjectT *);
FUNCTION(saMsgDispatch, SaMsgHandleT, SaDispatchFlagsT);
FUNCTION(saMsgFinalize, SaMsgHandleT);
FUNCTION(saMsgQueueOpen, SaMsgHandleT, const SaNameT *, const SaMsgQueueCreationAttributesT *, SaMsgQueueOpenFlagsT,
    SaTimeT, SaMsgQueueHandleT *);
FUNCTION(saMsgQueueOpenAsync, SaMsgHandleT, SaInvocationT, const SaNameT *, const SaMsgQueueCreationAttributesT *,
    SaMsgQueueOpenFlagsT);
FUNCTION(saMsgQueueClose, SaMsgQueueHandleT);
FUNCTION(saMsgQueueStatusGet, SaMsgHandleT, const SaNameT *, SaMsgQueueStatusT *);
FUNCTION(saMsgQueueRetentionTimeSet, SaMsgQueueHandleT, SaTimeT *);
FUNCTION(saMsgQueueUnlink, SaMsgHandleT, const SaNameT *);
FUNCTION(saMsgQueueGroupCreate, SaMsgHandleT, const SaNameT *, SaMsgQueueGroupPolicyT);
FUNCTION(saMsgQueueGroupInsert, SaMsgHandleT, const SaNameT *, const SaNameT *);
FUNCTION(saMsgQueueGroupRemove, SaMsgHandleT, const SaNameT *, const SaNameT *);
FUNCTION(saMsgQueueGroupDelete, SaMsgHandleT, const SaNameT *);
FUNCTION(saMsgQueueGroupTrack, SaMsgHandleT, const SaNameT *, SaUint8T, SaMsgQueueGroupNotificationBufferT *);
FUNCTION(saMsgQueueGroupTrackStop, SaMsgHandleT, const SaNameT *);
FUNCTION(saMsgQueueGroupNotificationFree, SaMsgHandleT, SaMsgQueueGroupNotificationT *);
FUNCTION(saMsgMessageSend, SaMsgHandleT, const SaNameT *, const SaMsgMessageT *, SaTimeT);
FUNCTION(saMsgMessageSendAsync, SaMsgHandleT, SaInvocationT, const SaNameT *, const SaMsgMessageT *, SaMsgAckFlagsT);
FUNCTION(saMsgMessageGet, SaMsgQueueHandleT, SaMsgMessageT *, SaTimeT *, SaMsgSenderIdT *, SaTimeT);
FUNCTION(saMsgMessageDataFree, SaMsgHandleT, void *);
FUNCTION(saMsgMessageCancel, SaMsgQueueHandleT);
FUNCTION(saMsgMessageSendReceive, SaMsgHandleT, const SaNameT *, const SaMsgMessageT *, SaMsgMessageT *, SaTimeT *,
    SaTimeT);
FUNCTION(saMsgMessageReply, SaMsgHandleT, const SaMsgMessageT *, const SaMsgSenderIdT *, SaTimeT);
FUNCTION(saMsgMessageReplyAsync, SaMsgHandleT, SaInvocationT, const SaMsgMessageT *, const SaMsgSenderIdT *,
    SaMsgAckFlagsT);
FUNCTION(saMsgQueueCapacityThresholdsSet, SaMsgQueueHandleT, const SaMsgQueueThresholdsT *);
FUNCTION(saMsgQueueCapacityThresholdsGet, SaMsgQueueHandleT, SaMsgQueueThresholdsT *);
FUNCTION(saMsgMetadataSizeGet, SaMsgHandleT, SaUint32T *);
FUNCTION(saMsgLimitGet, SaMsgHandleT, SaMsgLimitIdT, SaLimitValueT *);
