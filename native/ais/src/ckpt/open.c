/* Opening checkpoints. */
#include "../opening.h"
#include "ckpt.h"

struct checkpoint_opening {
    struct opening opening;
    struct ckpt_open_request request;
    struct ckpt_attributes attributes;
    struct ckpt *ckpt;
};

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
        /* openais ignores checkpointSize, and its programs exceed it. */
        .anyTotal = AIS_OPENAIS,
    };
    return SA_AIS_OK;
}

static void opened(void *object, const void *reply) {
    ((struct checkpoint *)object)->creation_flags = ((const struct ckpt_open_reply *)reply)->creationFlags;
}

/* Validates the arguments, enters the library handle, and creates the checkpoint object and its request. */
static SaAisErrorT begin(struct checkpoint_opening *opening, SaCkptHandleT handle, const SaNameT *name,
                         const SaCkptCheckpointCreationAttributesT *attributes, SaCkptCheckpointOpenFlagsT flags,
                         bool calls_back) {
    const SaCkptCheckpointOpenFlagsT known =
        SA_CKPT_CHECKPOINT_READ | SA_CKPT_CHECKPOINT_WRITE | SA_CKPT_CHECKPOINT_CREATE;
    if (AIS_OPENAIS && flags == 0) flags = SA_CKPT_CHECKPOINT_READ;
    *opening = (struct checkpoint_opening){.request.flags = flags};
    SaAisErrorT error = checkpoint_name(name, &opening->request.name);
    if (error != SA_AIS_OK) return error;
    if (flags == 0 || (flags & ~known) != 0) return SA_AIS_ERR_BAD_FLAGS;
    if (((flags & SA_CKPT_CHECKPOINT_CREATE) != 0) != (attributes != NULL)) return SA_AIS_ERR_INVALID_PARAM;
    if (attributes != NULL) {
        opening->request.attributes = &opening->attributes;
        error = read_attributes(attributes, &opening->attributes);
    }
    if (error == SA_AIS_OK) error = session_enter(&CKPT, handle, &opening->ckpt);
    if (error != SA_AIS_OK) return error;
    if (calls_back && opening->ckpt->callbacks.saCkptCheckpointOpenCallback == NULL)
        return session_leave(opening->ckpt, SA_AIS_ERR_INIT);
    opening->opening = (struct opening){
        .session = &opening->ckpt->session,
        .kind = &CHECKPOINT,
        .open = &CKPT_OPEN,
        .request = &opening->request,
        .close = &CKPT_CLOSE,
        .done = opened,
    };
    if (!opening_create(&opening->opening)) return session_leave(opening->ckpt, SA_AIS_ERR_NO_MEMORY);
    opening->request.handle = opening->opening.number;
    struct checkpoint *checkpoint = object_find(&opening->ckpt->session, &CHECKPOINT, opening->opening.handle);
    checkpoint->open_flags = flags;
    return SA_AIS_OK;
}

SaAisErrorT saCkptCheckpointOpen(SaCkptHandleT ckptHandle, const SaNameT *checkpointName,
                                 const SaCkptCheckpointCreationAttributesT *checkpointCreationAttributes,
                                 SaCkptCheckpointOpenFlagsT checkpointOpenFlags, SaTimeT timeout,
                                 SaCkptCheckpointHandleT *checkpointHandle) {
    struct checkpoint_opening opening;
    if (checkpointHandle == NULL) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error =
        begin(&opening, ckptHandle, checkpointName, checkpointCreationAttributes, checkpointOpenFlags, false);
    if (error != SA_AIS_OK) return error;
    return session_leave(opening.ckpt, opening_call(&opening.opening, lenient_timeout(timeout), checkpointHandle));
}

SaAisErrorT saCkptCheckpointOpenAsync(SaCkptHandleT ckptHandle, SaInvocationT invocation, const SaNameT *checkpointName,
                                      const SaCkptCheckpointCreationAttributesT *checkpointCreationAttributes,
                                      SaCkptCheckpointOpenFlagsT checkpointOpenFlags) {
    struct checkpoint_opening opening;
    SaAisErrorT error =
        begin(&opening, ckptHandle, checkpointName, checkpointCreationAttributes, checkpointOpenFlags, true);
    if (error != SA_AIS_OK) return error;
    return session_leave(opening.ckpt, opening_start(&opening.opening, invocation,
                                                     opening.ckpt->callbacks.saCkptCheckpointOpenCallback));
}
