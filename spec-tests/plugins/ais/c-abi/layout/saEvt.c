#include "facts.h"
#include "saEvt.h"

VALUE(SA_EVT_CHANNEL_PUBLISHER, 0x1);
VALUE(SA_EVT_CHANNEL_SUBSCRIBER, 0x2);
VALUE(SA_EVT_CHANNEL_CREATE, 0x4);
VALUE(SA_EVT_HIGHEST_PRIORITY, 0);
VALUE(SA_EVT_LOWEST_PRIORITY, 3);
VALUE(SA_EVT_EVENTID_NONE, 0);
VALUE(SA_EVT_EVENTID_LOST, 1);
FACT("SA_EVT_LOST_EVENT", __builtin_strcmp(SA_EVT_LOST_EVENT, "SA_EVT_LOST_EVENT_PATTERN") == 0);
VALUE(SA_EVT_DATA_MAX_LEN, (64 * 1024));

TYPE(SaEvtHandleT, SaUint64T);
TYPE(SaEvtEventHandleT, SaUint64T);
TYPE(SaEvtChannelHandleT, SaUint64T);
TYPE(SaEvtSubscriptionIdT, SaUint32T);
TYPE(SaEvtChannelOpenFlagsT, SaUint8T);
TYPE(SaEvtEventPriorityT, SaUint8T);
TYPE(SaEvtEventIdT, SaUint64T);

SIZE(SaEvtEventFilterTypeT, 4, 4);
VALUE(SA_EVT_PREFIX_FILTER, 1);
VALUE(SA_EVT_SUFFIX_FILTER, 2);
VALUE(SA_EVT_EXACT_FILTER, 3);
VALUE(SA_EVT_PASS_ALL_FILTER, 4);

SIZE(SaEvtEventPatternT, 24, 20);
MEMBER(SaEvtEventPatternT, allocatedSize, SaSizeT, 0, 0);
MEMBER(SaEvtEventPatternT, patternSize, SaSizeT, 8, 8);
MEMBER(SaEvtEventPatternT, pattern, SaUint8T *, 16, 16);
SIZE(SaEvtEventPatternArrayT, 24, 20);
MEMBER(SaEvtEventPatternArrayT, allocatedNumber, SaSizeT, 0, 0);
MEMBER(SaEvtEventPatternArrayT, patternsNumber, SaSizeT, 8, 8);
MEMBER(SaEvtEventPatternArrayT, patterns, SaEvtEventPatternT *, 16, 16);
SIZE(SaEvtEventFilterT, 32, 24);
MEMBER(SaEvtEventFilterT, filterType, SaEvtEventFilterTypeT, 0, 0);
MEMBER(SaEvtEventFilterT, filter, SaEvtEventPatternT, 8, 4);
SIZE(SaEvtEventFilterArrayT, 16, 12);
MEMBER(SaEvtEventFilterArrayT, filtersNumber, SaSizeT, 0, 0);
MEMBER(SaEvtEventFilterArrayT, filters, SaEvtEventFilterT *, 8, 8);

CALLBACK(SaEvtEventDeliverCallbackT, SaEvtSubscriptionIdT, SaEvtEventHandleT, SaSizeT);
CALLBACK(SaEvtChannelOpenCallbackT, SaInvocationT, SaEvtChannelHandleT, SaAisErrorT);

SIZE(SaEvtCallbacksT, 16, 8);
MEMBER(SaEvtCallbacksT, saEvtChannelOpenCallback, SaEvtChannelOpenCallbackT, 0, 0);
MEMBER(SaEvtCallbacksT, saEvtEventDeliverCallback, SaEvtEventDeliverCallbackT, 8, 4);

FUNCTION(saEvtInitialize, SaEvtHandleT *, const SaEvtCallbacksT *, SaVersionT *);
FUNCTION(saEvtSelectionObjectGet, SaEvtHandleT, SaSelectionObjectT *);
FUNCTION(saEvtDispatch, SaEvtHandleT, SaDispatchFlagsT);
FUNCTION(saEvtFinalize, SaEvtHandleT);
FUNCTION(saEvtChannelOpen, SaEvtHandleT, const SaNameT *, SaEvtChannelOpenFlagsT, SaTimeT, SaEvtChannelHandleT *);
FUNCTION(saEvtChannelOpenAsync, SaEvtHandleT, SaInvocationT, const SaNameT *, SaEvtChannelOpenFlagsT);
FUNCTION(saEvtChannelClose, SaEvtChannelHandleT);
FUNCTION(saEvtChannelUnlink, SaEvtHandleT, const SaNameT *);
FUNCTION(saEvtEventAllocate, SaEvtChannelHandleT, SaEvtEventHandleT *);
FUNCTION(saEvtEventFree, SaEvtEventHandleT);
FUNCTION(saEvtEventAttributesSet, SaEvtEventHandleT, const SaEvtEventPatternArrayT *, SaEvtEventPriorityT, SaTimeT,
    const SaNameT *);
FUNCTION(saEvtEventAttributesGet, SaEvtEventHandleT, SaEvtEventPatternArrayT *, SaEvtEventPriorityT *, SaTimeT *,
    SaNameT *, SaTimeT *, SaEvtEventIdT *);
FUNCTION(saEvtEventDataGet, SaEvtEventHandleT, void *, SaSizeT *);
FUNCTION(saEvtEventPublish, SaEvtEventHandleT, const void *, SaSizeT, SaEvtEventIdT *);
FUNCTION(saEvtEventSubscribe, SaEvtChannelHandleT, const SaEvtEventFilterArrayT *, SaEvtSubscriptionIdT);
FUNCTION(saEvtEventUnsubscribe, SaEvtChannelHandleT, SaEvtSubscriptionIdT);
FUNCTION(saEvtEventRetentionTimeClear, SaEvtChannelHandleT, SaEvtEventIdT);
