#include <stdlib.h>
#include <string.h>

#include "amf.h"
#include "arguments.h"
#include "messages/amf_operations.h"

#define NAME_VARIABLE "SA_AMF_COMPONENT_NAME"

static void noticed(struct session *session, uint32_t notice, const void *body, size_t length) {
    if (notice == AMF_CALLBACK) amf_callback_notice(session, body, length);
    else if (notice == AMF_PROTECTION_GROUP) amf_group_changed(session, body, length);
}

const struct library AMF = {
    .service = "amf",
    .max_message = 262144,
    .version = {'B', 1, 1},
    .lowest_major = AIS_OPENAIS ? 0 : 1,
    .highest_major = 1,
    .size = sizeof(struct amf),
    .callbacks = offsetof(struct amf, callbacks),
    .callbacks_size = sizeof(SaAmfCallbacksT),
    .noticed = noticed,
};

SaAisErrorT saAmfInitialize(SaAmfHandleT *amfHandle, const SaAmfCallbacksT *amfCallbacks, SaVersionT *version) {
    /* Copied at once: another thread may change the environment while this one connects. */
    SaNameT component = {0};
    const char *name = getenv(NAME_VARIABLE);
    if (name != NULL) name_copy(&component, (struct proto_bytes){name, strlen(name)});
    struct amf *amf;
    SaAisErrorT error = session_initialize(&AMF, amfHandle, amfCallbacks, version);
    if (error != SA_AIS_OK || session_enter(&AMF, *amfHandle, &amf) != SA_AIS_OK) return error;
    amf->component = component;
    return session_leave(amf, SA_AIS_OK);
}

SaAisErrorT saAmfSelectionObjectGet(SaAmfHandleT amfHandle, SaSelectionObjectT *selectionObject) {
    return session_selection_object_get(&AMF, amfHandle, selectionObject);
}

SaAisErrorT saAmfDispatch(SaAmfHandleT amfHandle, SaDispatchFlagsT dispatchFlags) {
    return session_dispatch(&AMF, amfHandle, dispatchFlags);
}

SaAisErrorT saAmfFinalize(SaAmfHandleT amfHandle) { return session_finalize(&AMF, amfHandle); }
