#include "facts.h"
#include "saTmr.h"

TYPE(SaTmrHandleT, SaUint64T);
TYPE(SaTmrTimerIdT, SaUint64T);

SIZE(SaTmrTimeTypeT, 4, 4);
VALUE(SA_TIME_ABSOLUTE, 1);
VALUE(SA_TIME_DURATION, 2);

SIZE(SaTmrTimerAttributesT, 24, 20);
MEMBER(SaTmrTimerAttributesT, type, SaTmrTimeTypeT, 0, 0);
MEMBER(SaTmrTimerAttributesT, initialExpirationTime, SaTimeT, 8, 4);
MEMBER(SaTmrTimerAttributesT, timerPeriodDuration, SaTimeT, 16, 12);

CALLBACK(SaTmrTimerExpiredCallbackT, SaTmrTimerIdT, const void *, SaUint64T);

SIZE(SaTmrCallbacksT, 8, 4);
MEMBER(SaTmrCallbacksT, saTmrTimerExpiredCallback, SaTmrTimerExpiredCallbackT, 0, 0);

FUNCTION(saTmrInitialize, SaTmrHandleT *, const SaTmrCallbacksT *, SaVersionT *);
FUNCTION(saTmrSelectionObjectGet, SaTmrHandleT, SaSelectionObjectT *);
FUNCTION(saTmrDispatch, SaTmrHandleT, SaDispatchFlagsT);
FUNCTION(saTmrFinalize, SaTmrHandleT);
FUNCTION(saTmrTimerStart, SaTmrHandleT, const SaTmrTimerAttributesT *, const void *, SaTmrTimerIdT *, SaTimeT *);
FUNCTION(saTmrTimerReschedule, SaTmrHandleT, SaTmrTimerIdT, const SaTmrTimerAttributesT *, SaTimeT *);
FUNCTION(saTmrTimerCancel, SaTmrHandleT, SaTmrTimerIdT, void **);
FUNCTION(saTmrPeriodicTimerSkip, SaTmrHandleT, SaTmrTimerIdT);
FUNCTION(saTmrTimerRemainingTimeGet, SaTmrHandleT, SaTmrTimerIdT, SaTimeT *);
FUNCTION(saTmrTimerAttributesGet, SaTmrHandleT, SaTmrTimerIdT, SaTmrTimerAttributesT *);
FUNCTION(saTmrTimeGet, SaTmrHandleT, SaTimeT *);
FUNCTION(saTmrClockTickGet, SaTmrHandleT, SaTimeT *);
