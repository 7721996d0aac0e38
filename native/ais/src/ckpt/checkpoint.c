/* Library handles, and checkpoints as a whole. */
#include "ckpt.h"
#include "confirm.h"
#include "runtime.h"

static const struct notice NOTICES[] = {{CKPT_CHANGED, &ckpt_handle_request_type, track_changed}, {0}};

const struct library CKPT = {
    .service = "ckpt",
    .max_message = 1024 * 1024,
#ifdef SA_AIS_OPENSAF
    .version = {'B', 2, 2},
#else
    .version = {'B', 1, 1},
#endif
    SESSION_TYPE(struct ckpt),
    .notices = NOTICES,
};

DEFINE_LIFE_CYCLE(Ckpt, CKPT)

bool checkpoint_writes_all(const struct checkpoint *checkpoint) {
    return (checkpoint->creation_flags & SA_CKPT_WR_ALL_REPLICAS) != 0;
}

static SaAisErrorT confirm_locks(struct session *session) {
    struct ckpt *ckpt = (struct ckpt *)session;
    if (ckpt->has_confirmed_locks || saLckChoraleConfirm == NULL) return SA_AIS_OK;
    uint64_t origin = wire_origin(session->wire);
    session_unlock(session);
    SaAisErrorT error = saLckChoraleConfirm(origin);
    pthread_mutex_lock(&session->lock);
    ckpt->has_confirmed_locks = error == SA_AIS_OK;
    return error;
}

SaAisErrorT checkpoint_begin_overwrite(struct checkpoint *checkpoint) {
    TRY(confirm_locks(checkpoint->object.session));
    return checkpoint_begin_change(checkpoint);
}

SaAisErrorT checkpoint_begin_change(struct checkpoint *checkpoint) {
    checkpoint->change_count++;
    return object_allows(checkpoint, SA_CKPT_CHECKPOINT_WRITE);
}

SaAisErrorT checkpoint_name(const SaNameT *name, struct proto_bytes *bytes) {
    SaAisErrorT error = name_bytes(name, bytes);
    return error == SA_AIS_OK && bytes->length == 0 ? SA_AIS_ERR_INVALID_PARAM : error;
}

SaAisErrorT saCkptCheckpointClose(SaCkptCheckpointHandleT checkpointHandle) {
    return handle_close(&CHECKPOINT, checkpointHandle);
}

SaAisErrorT saCkptCheckpointUnlink(SaCkptHandleT ckptHandle, const SaNameT *checkpointName) {
    struct ckpt_name_request request;
    TRY(checkpoint_name(checkpointName, &request.name));
    ENTER(struct session *session, session_enter(&CKPT, ckptHandle));
    TRY(confirm_locks(session));
    return object_call(session, &CKPT_UNLINK, &request);
}

SaAisErrorT saCkptCheckpointRetentionDurationSet(SaCkptCheckpointHandleT checkpointHandle, SaTimeT retentionDuration) {
    if (retentionDuration < 0) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct checkpoint *checkpoint, object_enter(&CHECKPOINT, checkpointHandle));
    struct ckpt_retention_request request = {checkpoint->object.number, retentionDuration};
    return object_call(checkpoint, &CKPT_RETENTION_SET, &request);
}

SaAisErrorT saCkptActiveReplicaSet(SaCkptCheckpointHandleT checkpointHandle) {
    ENTER(struct checkpoint *checkpoint, object_enter(&CHECKPOINT, checkpointHandle));
    TRY(object_allows(checkpoint, SA_CKPT_CHECKPOINT_WRITE));
    struct ckpt_handle_request request = {checkpoint->object.number};
    return object_call(checkpoint, &CKPT_ACTIVE_SET, &request);
}

static SaAisErrorT status_arrived(void *about, const void *reply) {
    const struct ckpt_status *status = reply;
    const struct ckpt_attributes *attributes = status->attributes;
    if (attributes == NULL) return SA_AIS_OK;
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
    return SA_AIS_OK;
}

SaAisErrorT saCkptCheckpointStatusGet(SaCkptCheckpointHandleT checkpointHandle,
                                      SaCkptCheckpointDescriptorT *checkpointStatus) {
    if (checkpointStatus == NULL) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct checkpoint *checkpoint, object_enter(&CHECKPOINT, checkpointHandle));
    struct ckpt_handle_request request = {checkpoint->object.number};
    return session_call(checkpoint->object.session, &CKPT_STATUS, &request, SA_TIME_END, status_arrived,
                        checkpointStatus);
}

static SaAisErrorT check_synchronize(const struct checkpoint *checkpoint) {
    TRY(object_allows(checkpoint, SA_CKPT_CHECKPOINT_WRITE));
    return checkpoint_writes_all(checkpoint) ? SA_AIS_ERR_BAD_OPERATION : SA_AIS_OK;
}

SaAisErrorT saCkptCheckpointSynchronize(SaCkptCheckpointHandleT checkpointHandle, SaTimeT timeout) {
    ENTER(struct checkpoint *checkpoint, object_enter(&CHECKPOINT, checkpointHandle));
    TRY(check_synchronize(checkpoint));
    struct ckpt_handle_request request = {checkpoint->object.number};
    return session_call(checkpoint->object.session, &CKPT_SYNCHRONIZE, &request, lenient_nonzero_timeout(timeout), NULL, NULL);
}

static void synchronize_run(struct callback *callback) {
    struct ckpt *ckpt = (struct ckpt *)callback->session;
    ckpt->callbacks.saCkptCheckpointSynchronizeCallback(callback->invocation, callback->error);
}

SaAisErrorT saCkptCheckpointSynchronizeAsync(SaCkptCheckpointHandleT checkpointHandle, SaInvocationT invocation) {
    ENTER(struct checkpoint *checkpoint, object_enter(&CHECKPOINT, checkpointHandle));
    TRY(check_synchronize(checkpoint));
    struct session *session = checkpoint->object.session;
    if (((struct ckpt *)session)->callbacks.saCkptCheckpointSynchronizeCallback == NULL)
        return SA_AIS_ERR_INIT;
    struct callback callback = {.run = synchronize_run, .invocation = invocation, .object = checkpointHandle};
    struct ckpt_handle_request request = {checkpoint->object.number};
    return session_start(session, &CKPT_SYNCHRONIZE, &request, callback_copy(session, &callback, sizeof callback));
}
