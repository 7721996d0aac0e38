/* Iterations over the sections of a checkpoint. */
#include "ckpt.h"

enum { FIRST_AHEAD = 63, MAX_AHEAD = 1023 };

struct iteration {
    struct object object;
    /* The last reply's descriptors with their ids, and the next one to return. */
    struct proto_memory memory;
    struct ckpt_descriptor *batch;
    size_t count;
    size_t at;
    /* The checkpoint's change_count when the batch was requested. */
    uint32_t change_count;
    /* How many sections the next batch may have after its first. */
    uint32_t ahead;
    bool is_fetching;
    /* The ids returned to an openais program, which does not free them. OpenSAF programs do. */
    struct proto_memory ids;
};

static void iteration_freed(struct object *object) {
    proto_free(&((struct iteration *)object)->memory);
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
    struct iteration *iteration = object_create(checkpoint, &ITERATION);
    if (iteration == NULL) return SA_AIS_ERR_NO_MEMORY;
    iteration->change_count = checkpoint->change_count;
    iteration->ahead = FIRST_AHEAD;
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

static SaAisErrorT batch_arrived(void *about, const void *message) {
    struct iteration *iteration = about;
    const struct ckpt_next_reply *reply = message;
    if (reply->descriptor == NULL) return SA_AIS_ERR_NO_SECTIONS;
    /* If memory runs out, the whole reply counts as unread. */
    iteration->count = 1 + reply->following.count;
    struct ckpt_descriptor *batch = proto_alloc(&iteration->memory, iteration->count * sizeof *batch);
    if (batch == NULL) return SA_AIS_ERR_NO_MEMORY;
    for (size_t i = 0; i < iteration->count; i++) {
        batch[i] = i == 0 ? *reply->descriptor : reply->following.items[i - 1];
        batch[i].id.data = proto_copy(&iteration->memory, batch[i].id);
        if (batch[i].id.data == NULL) return SA_AIS_ERR_NO_MEMORY;
    }
    iteration->batch = batch;
    return SA_AIS_OK;
}

static bool is_idle(void *iteration) { return !((struct iteration *)iteration)->is_fetching; }

/* Ensures that the batch has a section. Batches grow while the program changes nothing through this checkpoint handle. */
static SaAisErrorT fill_batch(struct iteration *iteration) {
    struct session *session = iteration->object.session;
    TRY(session_state(session));
    while (iteration->is_fetching) TRY(session_wait(session, is_idle, iteration, WIRE_NEVER));
    if (iteration->object.handle == 0) return SA_AIS_ERR_BAD_HANDLE;
    uint32_t change_count = ((const struct checkpoint *)iteration->object.parent)->change_count;
    if (change_count != iteration->change_count) iteration->ahead = 0;
    else if (iteration->batch != NULL && iteration->at < iteration->count) return SA_AIS_OK;
    struct ckpt_next_request request = {iteration->object.number, iteration->ahead, iteration->count - iteration->at};
    proto_free(&iteration->memory);
    iteration->batch = NULL;
    iteration->count = iteration->at = 0;
    iteration->change_count = change_count;
    iteration->ahead = iteration->ahead < MAX_AHEAD ? 4 * iteration->ahead + 3 : MAX_AHEAD;
    iteration->is_fetching = true;
    SaAisErrorT error = session_call(session, &CKPT_ITERATE_NEXT, &request, SA_TIME_END, batch_arrived, iteration);
    iteration->is_fetching = false;
    session_wake(session);
    return error;
}

SaAisErrorT saCkptSectionIterationNext(SaCkptSectionIterationHandleT sectionIterationHandle,
                                       SaCkptSectionDescriptorT *sectionDescriptor) {
    if (sectionDescriptor == NULL) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct iteration *iteration, object_enter(&ITERATION, sectionIterationHandle));
    TRY(fill_batch(iteration));
    const struct ckpt_descriptor *section = &iteration->batch[iteration->at];
    SaUint8T *id = AIS_OPENAIS ? proto_copy(&iteration->ids, section->id) : bytes_copy(section->id);
    if (id == NULL) return SA_AIS_ERR_NO_MEMORY;
    iteration->at++;
    *sectionDescriptor = (SaCkptSectionDescriptorT){
        .sectionId = {.idLen = section->id.length, .id = id},
        .expirationTime = section->expiration,
        .sectionSize = section->size,
        .sectionState = SA_CKPT_SECTION_VALID,
        .lastUpdate = section->lastUpdate,
    };
    return SA_AIS_OK;
}

SaAisErrorT saCkptSectionIterationFinalize(SaCkptSectionIterationHandleT sectionIterationHandle) {
    return handle_close(&ITERATION, sectionIterationHandle);
}
