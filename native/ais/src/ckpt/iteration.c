/* Iterations over the sections of a checkpoint. */
#include <stdlib.h>
#include <string.h>

#include "ckpt.h"

/* An id returned to the program. openais programs do not free it, so it lives as long as the iteration. */
struct shown {
    struct shown *next;
    SaUint8T id[];
};

struct iteration {
    struct object object;
    /* Links in the checkpoint's list of iterations. */
    struct iteration *next;
    struct iteration **link;
    struct shown *shown;
};

static void iteration_closed(struct object *object) {
    struct iteration *iteration = (struct iteration *)object;
    *iteration->link = iteration->next;
    if (iteration->next != NULL) iteration->next->link = iteration->link;
}

static void iteration_freed(struct object *object) {
    struct iteration *iteration = (struct iteration *)object;
    for (struct shown *next, *shown = iteration->shown; shown != NULL; shown = next) {
        next = shown->next;
        free(shown);
    }
}

static const struct kind ITERATION = {
    .size = sizeof(struct iteration),
    .closed = iteration_closed,
    .freed = iteration_freed,
};

void checkpoint_closed(struct object *object) {
    struct checkpoint *checkpoint = (struct checkpoint *)object;
    while (checkpoint->iterations != NULL) object_close(checkpoint->iterations);
}

static struct iteration *create_iteration(struct checkpoint *checkpoint) {
    struct iteration *iteration = object_create(checkpoint->object.session, &ITERATION);
    if (iteration == NULL) return NULL;
    iteration->next = checkpoint->iterations;
    iteration->link = &checkpoint->iterations;
    if (iteration->next != NULL) iteration->next->link = &iteration->next;
    checkpoint->iterations = iteration;
    return iteration;
}

SaAisErrorT saCkptSectionIterationInitialize(SaCkptCheckpointHandleT checkpointHandle,
                                             SaCkptSectionsChosenT sectionsChosen, SaTimeT expirationTime,
                                             SaCkptSectionIterationHandleT *sectionIterationHandle) {
    bool has_time =
        sectionsChosen == SA_CKPT_SECTIONS_LEQ_EXPIRATION_TIME || sectionsChosen == SA_CKPT_SECTIONS_GEQ_EXPIRATION_TIME;
    if (sectionIterationHandle == NULL || sectionsChosen < SA_CKPT_SECTIONS_FOREVER ||
        sectionsChosen > SA_CKPT_SECTIONS_ANY || (has_time && expirationTime < 0)) {
        return SA_AIS_ERR_INVALID_PARAM;
    }
    struct checkpoint *checkpoint;
    SaAisErrorT error = checkpoint_enter(checkpointHandle, 0, &checkpoint);
    if (error != SA_AIS_OK) return error;
    struct session *session = checkpoint->object.session;
    const struct iteration *iteration = create_iteration(checkpoint);
    if (iteration == NULL) return object_leave(checkpoint, SA_AIS_ERR_NO_MEMORY);
    /* The iteration is closed with the checkpoint, which another thread may close meanwhile. */
    SaCkptSectionIterationHandleT handle = iteration->object.handle;
    struct ckpt_iterate_request request = {
        .handle = checkpoint->object.number,
        .iteration = iteration->object.number,
        .chosen = sectionsChosen,
        .time = has_time ? expirationTime : SA_TIME_END,
    };
    error = session_call(session, &CKPT_ITERATE, &request, SA_TIME_END, NULL, NULL);
    if (error == SA_AIS_OK && checkpoint->object.handle == 0) error = SA_AIS_ERR_BAD_HANDLE;
    if (error == SA_AIS_OK) *sectionIterationHandle = handle;
    else object_close_handle(session, &ITERATION, handle);
    return object_leave(checkpoint, error);
}

struct next_call {
    struct iteration *iteration;
    SaCkptSectionDescriptorT *descriptor;
    SaAisErrorT error;
};

/* OpenSAF programs free the returned id; openais programs do not. */
static SaUint8T *id_for_program(struct iteration *iteration, struct proto_bytes id) {
    if (!AIS_OPENAIS) return bytes_copy(id);
    struct shown *shown = malloc(sizeof *shown + id.length);
    if (shown == NULL) return NULL;
    if (id.length > 0) memcpy(shown->id, id.data, id.length);
    shown->next = iteration->shown;
    iteration->shown = shown;
    return shown->id;
}

static void next_arrived(void *about, const void *message) {
    struct next_call *next_call = about;
    const struct ckpt_descriptor *section = ((const struct ckpt_next_reply *)message)->descriptor;
    next_call->error = SA_AIS_ERR_NO_SECTIONS;
    if (section == NULL) return;
    SaUint8T *id = id_for_program(next_call->iteration, section->id);
    next_call->error = id == NULL ? SA_AIS_ERR_NO_MEMORY : SA_AIS_OK;
    *next_call->descriptor = (SaCkptSectionDescriptorT){
        .sectionId = {.idLen = section->id.length, .id = id},
        .expirationTime = section->expiration,
        .sectionSize = section->size,
        .sectionState = SA_CKPT_SECTION_VALID,
        .lastUpdate = section->lastUpdate,
    };
}

SaAisErrorT saCkptSectionIterationNext(SaCkptSectionIterationHandleT sectionIterationHandle,
                                       SaCkptSectionDescriptorT *sectionDescriptor) {
    struct next_call next_call = {.descriptor = sectionDescriptor};
    if (sectionDescriptor == NULL) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = object_enter(&ITERATION, sectionIterationHandle, &next_call.iteration);
    if (error != SA_AIS_OK) return error;
    struct iteration *iteration = next_call.iteration;
    struct ckpt_iteration_request request = {iteration->object.number};
    error = session_call(iteration->object.session, &CKPT_ITERATE_NEXT, &request, SA_TIME_END, next_arrived, &next_call);
    return object_leave(iteration, error == SA_AIS_OK ? next_call.error : error);
}

SaAisErrorT saCkptSectionIterationFinalize(SaCkptSectionIterationHandleT sectionIterationHandle) {
    struct iteration *iteration;
    SaAisErrorT error = object_enter(&ITERATION, sectionIterationHandle, &iteration);
    if (error != SA_AIS_OK) return error;
    object_close(iteration);
    struct ckpt_iteration_request request = {iteration->object.number};
    return object_leave(iteration, session_call(iteration->object.session, &CKPT_ITERATE_END, &request, SA_TIME_END,
                                                NULL, NULL));
}
