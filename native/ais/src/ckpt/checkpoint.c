/* Library handles, and checkpoints as a whole. */
#include "ckpt.h"

const struct kind CHECKPOINT = {.size = sizeof(struct checkpoint), .closed = checkpoint_closed};

const struct library CKPT = {
    .service = "ckpt",
    .max_message = 1024 * 1024,
#ifdef SA_AIS_OPENSAF
    .version = {'B', 2, 2},
    .lowest_major = 1,
    .highest_major = 2,
#else
    .version = {'B', 1, 1},
    .lowest_major = 0,
    .highest_major = 1,
#endif
    .size = sizeof(struct ckpt),
    .callbacks = offsetof(struct ckpt, callbacks),
    .callbacks_size = sizeof(SaCkptCallbacksT),
};

SaAisErrorT saCkptInitialize(SaCkptHandleT *ckptHandle, const SaCkptCallbacksT *callbacks, SaVersionT *version) {
    return session_initialize(&CKPT, ckptHandle, callbacks, version);
}

SaAisErrorT saCkptSelectionObjectGet(SaCkptHandleT ckptHandle, SaSelectionObjectT *selectionObject) {
    return session_selection_object_get(&CKPT, ckptHandle, selectionObject);
}

SaAisErrorT saCkptDispatch(SaCkptHandleT ckptHandle, SaDispatchFlagsT dispatchFlags) {
    return session_dispatch(&CKPT, ckptHandle, dispatchFlags);
}

SaAisErrorT saCkptFinalize(SaCkptHandleT ckptHandle) {
    return session_finalize(&CKPT, ckptHandle);
}

SaAisErrorT checkpoint_enter(SaCkptCheckpointHandleT handle, SaCkptCheckpointOpenFlagsT needed,
                             struct checkpoint **checkpoint) {
    SaAisErrorT error = object_enter(&CHECKPOINT, handle, checkpoint);
    if (error != SA_AIS_OK || ((*checkpoint)->open_flags & needed) == needed) return error;
    return object_leave(*checkpoint, SA_AIS_ERR_ACCESS);
}

SaAisErrorT checkpoint_call(struct checkpoint *checkpoint, const struct operation *operation, const void *request) {
    struct session *session = checkpoint->object.session;
    return object_leave(checkpoint, session_call(session, operation, request, SA_TIME_END, NULL, NULL));
}

bool checkpoint_writes_all(const struct checkpoint *checkpoint) {
    return (checkpoint->creation_flags & SA_CKPT_WR_ALL_REPLICAS) != 0;
}

SaAisErrorT checkpoint_name(const SaNameT *name, struct proto_bytes *bytes) {
    SaAisErrorT error = name_bytes(name, bytes);
    return error == SA_AIS_OK && bytes->length == 0 ? SA_AIS_ERR_INVALID_PARAM : error;
}

SaAisErrorT saCkptCheckpointClose(SaCkptCheckpointHandleT checkpointHandle) {
    struct checkpoint *checkpoint;
    SaAisErrorT error = checkpoint_enter(checkpointHandle, 0, &checkpoint);
    if (error != SA_AIS_OK) return error;
    object_close(checkpoint);
    struct ckpt_handle_request request = {checkpoint->object.number};
    return checkpoint_call(checkpoint, &CKPT_CLOSE, &request);
}

SaAisErrorT saCkptCheckpointUnlink(SaCkptHandleT ckptHandle, const SaNameT *checkpointName) {
    struct ckpt *ckpt;
    struct ckpt_name_request request;
    SaAisErrorT error = checkpoint_name(checkpointName, &request.name);
    if (error == SA_AIS_OK) error = session_enter(&CKPT, ckptHandle, &ckpt);
    if (error != SA_AIS_OK) return error;
    return session_leave(ckpt, session_call(&ckpt->session, &CKPT_UNLINK, &request, SA_TIME_END, NULL, NULL));
}

SaAisErrorT saCkptCheckpointRetentionDurationSet(SaCkptCheckpointHandleT checkpointHandle, SaTimeT retentionDuration) {
    struct checkpoint *checkpoint;
    if (retentionDuration < 0) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = checkpoint_enter(checkpointHandle, 0, &checkpoint);
    if (error != SA_AIS_OK) return error;
    struct ckpt_retention_request request = {checkpoint->object.number, retentionDuration};
    return checkpoint_call(checkpoint, &CKPT_RETENTION_SET, &request);
}

SaAisErrorT saCkptActiveReplicaSet(SaCkptCheckpointHandleT checkpointHandle) {
    struct checkpoint *checkpoint;
    SaAisErrorT error = checkpoint_enter(checkpointHandle, SA_CKPT_CHECKPOINT_WRITE, &checkpoint);
    if (error != SA_AIS_OK) return error;
    struct ckpt_handle_request request = {checkpoint->object.number};
    return checkpoint_call(checkpoint, &CKPT_ACTIVE_SET, &request);
}

static void status_arrived(void *about, const void *reply) {
    const struct ckpt_status *status = reply;
    const struct ckpt_attributes *attributes = status->attributes;
    if (attributes == NULL) return;
    *(SaCkptCheckpointDescriptorT *)about = (SaCkptCheckpointDescriptorT){
        .checkpointCreationAttributes =
            {
                .creationFlags = attributes->flags,
                .checkpointSize = attributes->checkpointSize,
                .retentionDuration = attributes->retentionDuration,
                .maxSections = attributes->maxSections,
                .maxSectionSize = attributes->maxSectionSize,
                .maxSectionIdSize = attributes->maxSectionIdSize,
            },
        .numberOfSections = status->sections,
        .memoryUsed = status->memoryUsed,
    };
}

SaAisErrorT saCkptCheckpointStatusGet(SaCkptCheckpointHandleT checkpointHandle,
                                      SaCkptCheckpointDescriptorT *checkpointStatus) {
    struct checkpoint *checkpoint;
    if (checkpointStatus == NULL) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = checkpoint_enter(checkpointHandle, 0, &checkpoint);
    if (error != SA_AIS_OK) return error;
    struct ckpt_handle_request request = {checkpoint->object.number};
    return object_leave(checkpoint, session_call(checkpoint->object.session, &CKPT_STATUS, &request, SA_TIME_END,
                                                 status_arrived, checkpointStatus));
}

static SaAisErrorT synchronizable(SaCkptCheckpointHandleT handle, struct checkpoint **checkpoint) {
    SaAisErrorT error = checkpoint_enter(handle, SA_CKPT_CHECKPOINT_WRITE, checkpoint);
    if (error != SA_AIS_OK || !checkpoint_writes_all(*checkpoint)) return error;
    return object_leave(*checkpoint, SA_AIS_ERR_BAD_OPERATION);
}

SaAisErrorT saCkptCheckpointSynchronize(SaCkptCheckpointHandleT checkpointHandle, SaTimeT timeout) {
    struct checkpoint *checkpoint;
    SaAisErrorT error = synchronizable(checkpointHandle, &checkpoint);
    if (error != SA_AIS_OK) return error;
    struct ckpt_handle_request request = {checkpoint->object.number};
    return object_leave(checkpoint,
                        session_call(checkpoint->object.session, &CKPT_SYNCHRONIZE, &request, timeout, NULL, NULL));
}

struct synchronize_callback {
    struct callback callback;
    SaInvocationT invocation;
    SaCkptCheckpointHandleT checkpoint;
    SaAisErrorT error;
};

static void synchronize_answered(struct callback *callback, SaAisErrorT error, const void *reply) {
    (void)reply;
    ((struct synchronize_callback *)callback)->error = error;
}

static bool synchronize_valid(struct callback *callback) {
    return object_find(callback->session, &CHECKPOINT, ((struct synchronize_callback *)callback)->checkpoint) != NULL;
}

static void synchronize_run(struct callback *callback) {
    struct synchronize_callback *synchronize = (struct synchronize_callback *)callback;
    struct ckpt *ckpt = (struct ckpt *)callback->session;
    ckpt->callbacks.saCkptCheckpointSynchronizeCallback(synchronize->invocation, synchronize->error);
}

SaAisErrorT saCkptCheckpointSynchronizeAsync(SaCkptCheckpointHandleT checkpointHandle, SaInvocationT invocation) {
    struct checkpoint *checkpoint;
    SaAisErrorT error = synchronizable(checkpointHandle, &checkpoint);
    if (error != SA_AIS_OK) return error;
    struct session *session = checkpoint->object.session;
    if (((struct ckpt *)session)->callbacks.saCkptCheckpointSynchronizeCallback == NULL)
        return object_leave(checkpoint, SA_AIS_ERR_INIT);
    struct synchronize_callback *synchronize = callback_create(session, sizeof *synchronize, synchronize_run);
    if (synchronize != NULL) {
        synchronize->callback.answered = synchronize_answered;
        synchronize->callback.valid = synchronize_valid;
        synchronize->invocation = invocation;
        synchronize->checkpoint = checkpointHandle;
    }
    struct ckpt_handle_request request = {checkpoint->object.number};
    return object_leave(checkpoint, session_start(session, &CKPT_SYNCHRONIZE, &request, synchronize));
}
