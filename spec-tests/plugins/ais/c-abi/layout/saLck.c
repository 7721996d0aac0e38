#include "facts.h"
#include "saLck.h"

VALUE(SA_LCK_LOCK_NO_QUEUE, 0x1);
VALUE(SA_LCK_LOCK_ORPHAN, 0x2);
VALUE(SA_LCK_RESOURCE_CREATE, 0x1);
VALUE(SA_LCK_OPT_ORPHAN_LOCKS, 0x1);
VALUE(SA_LCK_OPT_DEADLOCK_DETECTION, 0x2);

TYPE(SaLckHandleT, SaUint64T);
TYPE(SaLckLockIdT, SaUint64T);
TYPE(SaLckResourceHandleT, SaUint64T);
TYPE(SaLckLockFlagsT, SaUint32T);
TYPE(SaLckResourceOpenFlagsT, SaUint32T);
TYPE(SaLckOptionsT, SaUint32T);
TYPE(SaLckWaiterSignalT, SaUint64T);

SIZE(SaLckLockStatusT, 4, 4);
VALUE(SA_LCK_LOCK_GRANTED, 1);
VALUE(SA_LCK_LOCK_DEADLOCK, 2);
VALUE(SA_LCK_LOCK_NOT_QUEUED, 3);
VALUE(SA_LCK_LOCK_ORPHANED, 4);
VALUE(SA_LCK_LOCK_NO_MORE, 5);
VALUE(SA_LCK_LOCK_DUPLICATE_EX, 6);
SIZE(SaLckLockModeT, 4, 4);
VALUE(SA_LCK_PR_LOCK_MODE, 1);
VALUE(SA_LCK_EX_LOCK_MODE, 2);
SIZE(SaLckLimitIdT, 4, 4);
VALUE(SA_LCK_MAX_NUM_LOCKS_ID, 1);

CALLBACK(SaLckResourceOpenCallbackT, SaInvocationT, SaLckResourceHandleT, SaAisErrorT);
CALLBACK(SaLckLockGrantCallbackT, SaInvocationT, SaLckLockStatusT, SaAisErrorT);
CALLBACK(SaLckLockGrantcallbackT, SaInvocationT, SaLckLockStatusT, SaAisErrorT);
CALLBACK(SaLckLockWaiterCallbackT, SaLckWaiterSignalT, SaLckLockIdT, SaLckLockModeT, SaLckLockModeT);
CALLBACK(SaLckResourceUnlockCallbackT, SaInvocationT, SaAisErrorT);

SIZE(SaLckCallbacksT, 32, 16);
MEMBER(SaLckCallbacksT, saLckResourceOpenCallback, SaLckResourceOpenCallbackT, 0, 0);
MEMBER(SaLckCallbacksT, saLckLockGrantCallback, SaLckLockGrantcallbackT, 8, 4);
MEMBER(SaLckCallbacksT, saLckLockWaiterCallback, SaLckLockWaiterCallbackT, 16, 8);
MEMBER(SaLckCallbacksT, saLckResourceUnlockCallback, SaLckResourceUnlockCallbackT, 24, 12);

FUNCTION(saLckInitialize, SaLckHandleT *, const SaLckCallbacksT *, SaVersionT *);
FUNCTION(saLckSelectionObjectGet, SaLckHandleT, SaSelectionObjectT *);
FUNCTION(saLckOptionCheck, SaLckHandleT, SaLckOptionsT *);
FUNCTION(saLckDispatch, SaLckHandleT, SaDispatchFlagsT);
FUNCTION(saLckFinalize, SaLckHandleT);
FUNCTION(saLckResourceOpen, SaLckHandleT, const SaNameT *, SaLckResourceOpenFlagsT, SaTimeT, SaLckResourceHandleT *);
FUNCTION(saLckResourceOpenAsync, SaLckHandleT, SaInvocationT, const SaNameT *, SaLckResourceOpenFlagsT);
FUNCTION(saLckResourceClose, SaLckResourceHandleT);
FUNCTION(saLckResourceLock, SaLckResourceHandleT, SaLckLockIdT *, SaLckLockModeT, SaLckLockFlagsT, SaLckWaiterSignalT,
    SaTimeT, SaLckLockStatusT *);
FUNCTION(saLckResourceLockAsync, SaLckResourceHandleT, SaInvocationT, SaLckLockIdT *, SaLckLockModeT, SaLckLockFlagsT,
    SaLckWaiterSignalT);
FUNCTION(saLckResourceUnlock, SaLckLockIdT, SaTimeT);
FUNCTION(saLckResourceUnlockAsync, SaInvocationT, SaLckLockIdT);
FUNCTION(saLckLockPurge, SaLckResourceHandleT);
FUNCTION(saLckLimitGet, SaLckHandleT, SaLckLimitIdT, SaLimitValueT *);
