#include "arguments.h"
#include "clm.h"
#include "messages/clm_operations.h"

static void noticed(struct session *session, uint32_t notice, const void *body, size_t length) {
    if (notice == CLM_TRANSITION) clm_transition(session, body, length);
}

const struct library CLM = {
    .service = "clm",
    .max_message = 65536,
    .version = {'B', 1, 1},
    .lowest_major = AIS_OPENAIS ? 0 : 1,
    .highest_major = 1,
    .size = sizeof(struct clm),
    .callbacks = offsetof(struct clm, callbacks),
    .callbacks_size = sizeof(SaClmCallbacksT),
    .noticed = noticed,
};

SaAisErrorT saClmInitialize(SaClmHandleT *clmHandle, const SaClmCallbacksT *clmCallbacks, SaVersionT *version) {
    return session_initialize(&CLM, clmHandle, clmCallbacks, version);
}

SaAisErrorT saClmSelectionObjectGet(SaClmHandleT clmHandle, SaSelectionObjectT *selectionObject) {
    return session_selection_object_get(&CLM, clmHandle, selectionObject);
}

SaAisErrorT saClmDispatch(SaClmHandleT clmHandle, SaDispatchFlagsT dispatchFlags) {
    return session_dispatch(&CLM, clmHandle, dispatchFlags);
}

SaAisErrorT saClmFinalize(SaClmHandleT clmHandle) { return session_finalize(&CLM, clmHandle); }
