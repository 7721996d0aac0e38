/* Iterations over the sections of a checkpoint. */
#include "ckpt.h"

struct iteration {
    struct object object;
    /* The ids returned to an openais program, which does not free them. OpenSAF programs do. */
    struct proto_memory ids;
};

static void iteration_freed(struct object *object) {
    proto_free(&((struct iteration *)object)->ids);
}

static const struct kind ITERATION = {
    .size = sizeof(struct iteration),
    .close = &CKPT_ITERATE_END,
    .freed = iteration_freed,
};

SaAisErrorT saCkptSectionIterationInitialize(SaCkptCheckpointHandleT checkpointHandle,
                                             SaCkptSectionsChosenT sectionsChosen, SaTimeT expirationTime,
                                             SaCkptSectionIterationHandleT *sectionIterationHandle) {
    bool has_time =
        sectionsChosen == SA_CKPT_SECTIONS_LEQ_EXPIRATION_TIME || sectionsChosen == SA_CKPT_SECTIONS_GEQ_EXPIRATION_TIME;
    if (sectionIterationHandle == NULL || sectionsChosen < SA_CKPT_SECTIONS_FOREVER ||
        sectionsChosen > SA_CKPT_SECTIONS_ANY || (has_time && expirationTime < 0)) {
        return SA_AIS_ERR_INVALID_PARAM;
    }
    ENTER(struct checkpoint *checkpoint, object_enter(&CHECKPOINT, checkpointHandle));
    struct session *session = checkpoint->object.session;
    const struct iteration *iteration = object_create(checkpoint, &ITERATION);
    if (iteration == NULL) return SA_AIS_ERR_NO_MEMORY;
    /* The iteration is closed with the checkpoint, which another thread may close meanwhile. */
    SaCkptSectionIterationHandleT handle = iteration->object.handle;
    struct ckpt_iterate_request request = {
        .handle = checkpoint->object.number,
        .iteration = iteration->object.number,
        .chosen = sectionsChosen,
        .time = has_time ? expirationTime : SA_TIME_END,
    };
    SaAisErrorT error = object_call(session, &CKPT_ITERATE, &request);
    if (error == SA_AIS_OK && checkpoint->object.handle == 0) error = SA_AIS_ERR_BAD_HANDLE;
    if (error == SA_AIS_OK) *sectionIterationHandle = handle;
    else object_close_handle(session, &ITERATION, handle);
    return error;
}

struct next_call {
    struct iteration *iteration;
    SaCkptSectionDescriptorT *descriptor;
};

static SaAisErrorT next_arrived(void *about, const void *message) {
    struct next_call *next_call = about;
    const struct ckpt_descriptor *section = ((const struct ckpt_next_reply *)message)->descriptor;
    if (section == NULL) return SA_AIS_ERR_NO_SECTIONS;
    SaUint8T *id = AIS_OPENAIS ? proto_copy(&next_call->iteration->ids, section->id) : bytes_copy(section->id);
    *next_call->descriptor = (SaCkptSectionDescriptorT){
        .sectionId = {.idLen = section->id.length, .id = id},
        .expirationTime = section->expiration,
        .sectionSize = section->size,
        .sectionState = SA_CKPT_SECTION_VALID,
        .lastUpdate = section->lastUpdate,
    };
    return id == NULL ? SA_AIS_ERR_NO_MEMORY : SA_AIS_OK;
}

SaAisErrorT saCkptSectionIterationNext(SaCkptSectionIterationHandleT sectionIterationHandle,
                                       SaCkptSectionDescriptorT *sectionDescriptor) {
    if (sectionDescriptor == NULL) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct iteration *iteration, object_enter(&ITERATION, sectionIterationHandle));
    struct next_call next = {iteration, sectionDescriptor};
    struct ckpt_iteration_request request = {iteration->object.number};
    return session_call(iteration->object.session, &CKPT_ITERATE_NEXT, &request, SA_TIME_END, next_arrived, &next);
}

SaAisErrorT saCkptSectionIterationFinalize(SaCkptSectionIterationHandleT sectionIterationHandle) {
    return handle_close(&ITERATION, sectionIterationHandle);
}
