#include "facts.h"
#include "saClm.h"

VALUE(SA_CLM_LOCAL_NODE_ID, 0xffffffff);
VALUE(SA_CLM_MAX_ADDRESS_LENGTH, 64);

TYPE(SaClmHandleT, SaUint64T);
TYPE(SaClmNodeIdT, SaUint32T);

SIZE(SaClmNodeAddressFamilyT, 4, 4);
VALUE(SA_CLM_AF_INET, 1);
VALUE(SA_CLM_AF_INET6, 2);
SIZE(SaClmClusterChangesT, 4, 4);
VALUE(SA_CLM_NODE_NO_CHANGE, 1);
VALUE(SA_CLM_NODE_JOINED, 2);
VALUE(SA_CLM_NODE_LEFT, 3);
VALUE(SA_CLM_NODE_RECONFIGURED, 4);

SIZE(SaClmNodeAddressT, 72, 72);
MEMBER(SaClmNodeAddressT, family, SaClmNodeAddressFamilyT, 0, 0);
MEMBER(SaClmNodeAddressT, length, SaUint16T, 4, 4);
MEMBER(SaClmNodeAddressT, value, SaUint8T[SA_CLM_MAX_ADDRESS_LENGTH], 6, 6);
SIZE(SaClmClusterNodeT, 360, 356);
MEMBER(SaClmClusterNodeT, nodeId, SaClmNodeIdT, 0, 0);
MEMBER(SaClmClusterNodeT, nodeAddress, SaClmNodeAddressT, 4, 4);
MEMBER(SaClmClusterNodeT, nodeName, SaNameT, 76, 76);
MEMBER(SaClmClusterNodeT, member, SaBoolT, 336, 336);
MEMBER(SaClmClusterNodeT, bootTimestamp, SaTimeT, 344, 340);
MEMBER(SaClmClusterNodeT, initialViewNumber, SaUint64T, 352, 348);
SIZE(SaClmClusterNotificationT, 368, 360);
MEMBER(SaClmClusterNotificationT, clusterNode, SaClmClusterNodeT, 0, 0);
MEMBER(SaClmClusterNotificationT, clusterChange, SaClmClusterChangesT, 360, 356);
SIZE(SaClmClusterNotificationBufferT, 24, 16);
MEMBER(SaClmClusterNotificationBufferT, viewNumber, SaUint64T, 0, 0);
MEMBER(SaClmClusterNotificationBufferT, numberOfItems, SaUint32T, 8, 8);
MEMBER(SaClmClusterNotificationBufferT, notification, SaClmClusterNotificationT *, 16, 12);

CALLBACK(SaClmClusterNodeGetCallbackT, SaInvocationT, const SaClmClusterNodeT *, SaAisErrorT);
CALLBACK(SaClmClusterTrackCallbackT, const SaClmClusterNotificationBufferT *, SaUint32T, SaAisErrorT);

SIZE(SaClmCallbacksT, 16, 8);
MEMBER(SaClmCallbacksT, saClmClusterNodeGetCallback, SaClmClusterNodeGetCallbackT, 0, 0);
MEMBER(SaClmCallbacksT, saClmClusterTrackCallback, SaClmClusterTrackCallbackT, 8, 4);

FUNCTION(saClmInitialize, SaClmHandleT *, const SaClmCallbacksT *, SaVersionT *);
FUNCTION(saClmSelectionObjectGet, SaClmHandleT, SaSelectionObjectT *);
FUNCTION(saClmDispatch, SaClmHandleT, SaDispatchFlagsT);
FUNCTION(saClmFinalize, SaClmHandleT);
FUNCTION(saClmClusterTrack, SaClmHandleT, SaUint8T, SaClmClusterNotificationBufferT *);
FUNCTION(saClmClusterTrackStop, SaClmHandleT);
FUNCTION(saClmClusterNodeGet, SaClmHandleT, SaClmNodeIdT, SaTimeT, SaClmClusterNodeT *);
FUNCTION(saClmClusterNodeGetAsync, SaClmHandleT, SaInvocationT, SaClmNodeIdT);
