/* Lock, with the API of B.03.01: cluster-wide shared and exclusive locks. */
#ifndef SA_LCK_H
#define SA_LCK_H

#include "saAis.h"

#ifdef __cplusplus
extern "C" {
#endif

#define SA_LCK_LOCK_NO_QUEUE 0x1
#define SA_LCK_LOCK_ORPHAN 0x2
#define SA_LCK_RESOURCE_CREATE 0x1
#define SA_LCK_OPT_ORPHAN_LOCKS 0x1
#define SA_LCK_OPT_DEADLOCK_DETECTION 0x2

typedef SaUint64T SaLckHandleT;
typedef SaUint64T SaLckLockIdT;
typedef SaUint64T SaLckResourceHandleT;
typedef SaUint32T SaLckLockFlagsT;
typedef SaUint32T SaLckResourceOpenFlagsT;
typedef SaUint32T SaLckOptionsT;
typedef SaUint64T SaLckWaiterSignalT;

typedef enum {
    SA_LCK_LOCK_GRANTED = 1,
    SA_LCK_LOCK_DEADLOCK = 2,
    SA_LCK_LOCK_NOT_QUEUED = 3,
    SA_LCK_LOCK_ORPHANED = 4,
    SA_LCK_LOCK_NO_MORE = 5,
    SA_LCK_LOCK_DUPLICATE_EX = 6
} SaLckLockStatusT;

typedef enum {
    SA_LCK_PR_LOCK_MODE = 1,
    SA_LCK_EX_LOCK_MODE = 2
} SaLckLockModeT;

typedef enum {
    SA_LCK_MAX_NUM_LOCKS_ID = 1
} SaLckLimitIdT;

typedef void (*SaLckResourceOpenCallbackT)(SaInvocationT invocation, SaLckResourceHandleT lockResourceHandle,
                                           SaAisErrorT error);
typedef void (*SaLckLockGrantCallbackT)(SaInvocationT invocation, SaLckLockStatusT lockStatus, SaAisErrorT error);
typedef SaLckLockGrantCallbackT SaLckLockGrantcallbackT; /* openais spells it so */
typedef void (*SaLckLockWaiterCallbackT)(SaLckWaiterSignalT waiterSignal, SaLckLockIdT lockId, SaLckLockModeT modeHeld,
                                         SaLckLockModeT modeRequested);
typedef void (*SaLckResourceUnlockCallbackT)(SaInvocationT invocation, SaAisErrorT error);

typedef struct {
    SaLckResourceOpenCallbackT saLckResourceOpenCallback;
    SaLckLockGrantCallbackT saLckLockGrantCallback;
    SaLckLockWaiterCallbackT saLckLockWaiterCallback;
    SaLckResourceUnlockCallbackT saLckResourceUnlockCallback;
} SaLckCallbacksT;

SaAisErrorT saLckInitialize(SaLckHandleT *lckHandle, const SaLckCallbacksT *lckCallbacks, SaVersionT *version);
SaAisErrorT saLckSelectionObjectGet(SaLckHandleT lckHandle, SaSelectionObjectT *selectionObject);
SaAisErrorT saLckOptionCheck(SaLckHandleT lckHandle, SaLckOptionsT *lckOptions);
SaAisErrorT saLckDispatch(SaLckHandleT lckHandle, SaDispatchFlagsT dispatchFlags);
SaAisErrorT saLckFinalize(SaLckHandleT lckHandle);
SaAisErrorT saLckResourceOpen(SaLckHandleT lckHandle, const SaNameT *lockResourceName,
                              SaLckResourceOpenFlagsT resourceFlags, SaTimeT timeout,
                              SaLckResourceHandleT *lockResourceHandle);
SaAisErrorT saLckResourceOpenAsync(SaLckHandleT lckHandle, SaInvocationT invocation, const SaNameT *lockResourceName,
                                   SaLckResourceOpenFlagsT resourceFlags);
SaAisErrorT saLckResourceClose(SaLckResourceHandleT lockResourceHandle);
SaAisErrorT saLckResourceLock(SaLckResourceHandleT lockResourceHandle, SaLckLockIdT *lockId, SaLckLockModeT lockMode,
                              SaLckLockFlagsT lockFlags, SaLckWaiterSignalT waiterSignal, SaTimeT timeout,
                              SaLckLockStatusT *lockStatus);
SaAisErrorT saLckResourceLockAsync(SaLckResourceHandleT lockResourceHandle, SaInvocationT invocation,
                                   SaLckLockIdT *lockId, SaLckLockModeT lockMode, SaLckLockFlagsT lockFlags,
                                   SaLckWaiterSignalT waiterSignal);
SaAisErrorT saLckResourceUnlock(SaLckLockIdT lockId, SaTimeT timeout);
SaAisErrorT saLckResourceUnlockAsync(SaInvocationT invocation, SaLckLockIdT lockId);
SaAisErrorT saLckLockPurge(SaLckResourceHandleT lockResourceHandle);
SaAisErrorT saLckLimitGet(SaLckHandleT lckHandle, SaLckLimitIdT limitId, SaLimitValueT *limitValue);

#ifdef __cplusplus
}
#endif

#endif
