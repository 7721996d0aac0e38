/* Opening checkpoints. */
#include "ckpt.h"

static SaAisErrorT read_attributes(const SaCkptCheckpointCreationAttributesT *given, struct ckpt_attributes *attributes) {
    SaCkptCheckpointCreationFlagsT update = given->creationFlags & ~(SaUint32T)SA_CKPT_CHECKPOINT_COLLOCATED;
    SaCkptCheckpointCreationFlagsT collocated = given->creationFlags & SA_CKPT_CHECKPOINT_COLLOCATED;
    /* openais needs no update option. */
    if (AIS_OPENAIS && update == 0) update = collocated ? SA_CKPT_WR_ACTIVE_REPLICA : SA_CKPT_WR_ALL_REPLICAS;
    bool is_one = update == SA_CKPT_WR_ALL_REPLICAS || update == SA_CKPT_WR_ACTIVE_REPLICA ||
                  update == SA_CKPT_WR_ACTIVE_REPLICA_WEAK;
    if (!is_one || given->retentionDuration < 0 || given->maxSections == 0 || given->maxSectionSize > MAX_SERVICE_SIZE ||
        given->maxSectionIdSize > MAX_ID || (given->maxSections > 1 && given->maxSectionIdSize == 0) ||
        given->checkpointSize > MAX_SERVICE_SIZE || given->checkpointSize / given->maxSections > given->maxSectionSize ||
        (given->checkpointSize / given->maxSections == given->maxSectionSize &&
         given->checkpointSize % given->maxSections != 0)) {
        return SA_AIS_ERR_INVALID_PARAM;
    }
    *attributes = (struct ckpt_attributes){
        .flags = update | collocated,
        .checkpointSize = given->checkpointSize,
        .retentionDuration = given->retentionDuration,
        .maxSections = given->maxSections,
        .maxSectionSize = given->maxSectionSize,
        .maxSectionIdSize = given->maxSectionIdSize,
        /* openais and OpenSAF ignore checkpointSize, and their programs exceed it. */
        .anyTotal = true,
    };
    return SA_AIS_OK;
}

static void opened(struct object *object, const void *message) {
    struct checkpoint *checkpoint = (struct checkpoint *)object;
    const struct ckpt_open_reply *reply = message;
    checkpoint->creation_flags = reply->creationFlags;
    checkpoint->is_open = true;
    checkpoint->can_track = reply->has_isTracked;
    checkpoint->is_tracked = reply->isTracked;
    track_opened(checkpoint);
}

const struct kind CHECKPOINT = {
    .size = sizeof(struct checkpoint), .open = &CKPT_OPEN, .close = &CKPT_CLOSE, .opened = opened};

static SaAisErrorT open_checkpoint(SaCkptHandleT handle, const SaNameT *name,
                                   const SaCkptCheckpointCreationAttributesT *attributes,
                                   SaCkptCheckpointOpenFlagsT flags, struct opening opening) {
    const SaCkptCheckpointOpenFlagsT known =
        SA_CKPT_CHECKPOINT_READ | SA_CKPT_CHECKPOINT_WRITE | SA_CKPT_CHECKPOINT_CREATE;
    if (AIS_OPENAIS && flags == 0) flags = SA_CKPT_CHECKPOINT_READ;
    struct ckpt_attributes create;
    struct ckpt_open_request request = {.flags = flags, .attributes = attributes == NULL ? NULL : &create};
    TRY(checkpoint_name(name, &request.name));
    if (flags == 0 || (flags & ~known) != 0) return SA_AIS_ERR_BAD_FLAGS;
    if (((flags & SA_CKPT_CHECKPOINT_CREATE) != 0) != (attributes != NULL)) return SA_AIS_ERR_INVALID_PARAM;
    if (attributes != NULL) TRY(read_attributes(attributes, &create));
    ENTER(struct ckpt *ckpt, session_enter(&CKPT, handle));
    request.track = ckpt->tracks_all;
    opening.callback = ckpt->callbacks.saCkptCheckpointOpenCallback;
    return object_open(&ckpt->session, &CHECKPOINT, flags, &request, &request.handle, opening);
}

SaAisErrorT saCkptCheckpointOpen(SaCkptHandleT ckptHandle, const SaNameT *checkpointName,
                                 const SaCkptCheckpointCreationAttributesT *checkpointCreationAttributes,
                                 SaCkptCheckpointOpenFlagsT checkpointOpenFlags, SaTimeT timeout,
                                 SaCkptCheckpointHandleT *checkpointHandle) {
    if (checkpointHandle == NULL) return SA_AIS_ERR_INVALID_PARAM;
    struct opening opening = {.handle = checkpointHandle, .timeout = lenient_timeout(timeout)};
    return open_checkpoint(ckptHandle, checkpointName, checkpointCreationAttributes, checkpointOpenFlags, opening);
}

SaAisErrorT saCkptCheckpointOpenAsync(SaCkptHandleT ckptHandle, SaInvocationT invocation, const SaNameT *checkpointName,
                                      const SaCkptCheckpointCreationAttributesT *checkpointCreationAttributes,
                                      SaCkptCheckpointOpenFlagsT checkpointOpenFlags) {
    struct opening opening = {.invocation = invocation};
    return open_checkpoint(ckptHandle, checkpointName, checkpointCreationAttributes, checkpointOpenFlags, opening);
}
