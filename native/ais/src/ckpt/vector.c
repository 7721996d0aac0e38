/* Writing and reading sections. */
#include <stdlib.h>
#include <string.h>

#include "ckpt.h"

/* An element counts as this much besides its id and data, because a node decodes one message in one step. */
#define ELEMENT_BYTES 128

/* Returns the result of a vector operation. An error also sets the program's index of the element that caused it. */
static SaAisErrorT element_result(SaAisErrorT error, uint32_t element, SaUint32T *index) {
    if (error != SA_AIS_OK && index != NULL) *index = element;
    return error;
}

/* Returns false if the element's id or range is invalid. */
static bool element_id(const SaCkptIOVectorElementT *element, struct proto_bytes *id) {
    bool is_range = element->dataSize <= MAX_DATA && element->dataOffset <= MAX_SERVICE_SIZE;
    return is_range && section_id(&element->sectionId, id) == SA_AIS_OK;
}

static SaAisErrorT write_arrived(void *index, const void *message) {
    const struct ckpt_write_reply *reply = message;
    return element_result(reply->error, reply->element, index);
}

static SaAisErrorT write_all(SaCkptCheckpointHandleT handle, const SaCkptIOVectorElementT *vector, size_t count,
                             struct ckpt_write_element *elements, SaUint32T *index) {
    size_t length = 0;
    for (size_t i = 0; i < count; i++) {
        if (!element_id(&vector[i], &elements[i].id) || (vector[i].dataSize > 0 && vector[i].dataBuffer == NULL))
            return element_result(SA_AIS_ERR_INVALID_PARAM, i, index);
        elements[i].offset = vector[i].dataOffset;
        elements[i].data = (struct proto_bytes){vector[i].dataBuffer, vector[i].dataSize};
        length += ELEMENT_BYTES + elements[i].id.length + elements[i].data.length;
    }
    ENTER(struct checkpoint *checkpoint, object_enter(&CHECKPOINT, handle));
    TRY(checkpoint_begin_overwrite(checkpoint));
    const struct ckpt_write_request request = {checkpoint->object.number, {elements, count}};
    bool for_all = is_long(length) || checkpoint_writes_all(checkpoint);
    const struct operation *operation = for_all ? &CKPT_WRITE : &CKPT_WRITE_ACTIVE;
    return long_call(checkpoint->object.session, operation, &request, length, write_arrived, index);
}

SaAisErrorT saCkptCheckpointWrite(SaCkptCheckpointHandleT checkpointHandle, const SaCkptIOVectorElementT *ioVector,
                                  SaUint32T numberOfElements, SaUint32T *erroneousVectorIndex) {
    struct ckpt_write_element few[8];
    if (ioVector == NULL || numberOfElements == 0) return SA_AIS_ERR_INVALID_PARAM;
    struct ckpt_write_element *elements = few;
    if (numberOfElements > sizeof few / sizeof *few) elements = calloc(numberOfElements, sizeof *elements);
    if (elements == NULL) return SA_AIS_ERR_NO_MEMORY;
    SaAisErrorT error = write_all(checkpointHandle, ioVector, numberOfElements, elements, erroneousVectorIndex);
    if (elements != few) free(elements);
    return error;
}

SaAisErrorT saCkptSectionOverwrite(SaCkptCheckpointHandleT checkpointHandle, const SaCkptSectionIdT *sectionId,
                                   const void *dataBuffer, SaSizeT dataSize) {
    struct ckpt_overwrite_request request = {.data = {dataBuffer, dataSize}};
    TRY(section_id(sectionId, &request.id));
    if (dataBuffer == NULL || dataSize > MAX_DATA) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct checkpoint *checkpoint, object_enter(&CHECKPOINT, checkpointHandle));
    TRY(checkpoint_begin_overwrite(checkpoint));
    request.handle = checkpoint->object.number;
    bool for_all = is_long(dataSize) || checkpoint_writes_all(checkpoint);
    return long_call(checkpoint->object.session, for_all ? &CKPT_OVERWRITE : &CKPT_OVERWRITE_ACTIVE, &request,
                     dataSize, NULL, NULL);
}

/* ---- Reading ---- */

/* The destination of an element's data: the program's buffer, or new memory that the program frees. */
struct place {
    uint8_t *data;
    size_t size;
    bool is_new;
};

/* A read in progress. The data of all elements arrives as one stream. */
struct reading {
    const SaCkptIOVectorElementT *vector;
    struct place *places;
    size_t count;
    /* The position in the stream. */
    size_t at;
    size_t filled;
    size_t come;
    uint32_t rest;
    SaUint32T *index;
};

static bool read_is_over(const struct reading *reading) {
    return reading->at == reading->count;
}

/* Returns false if there is more data than was announced. */
static bool fill(struct reading *reading, struct proto_bytes data) {
    const uint8_t *from = data.data;
    size_t left = data.length;
    reading->come += left;
    for (; !read_is_over(reading); reading->at++, reading->filled = 0) {
        struct place *place = &reading->places[reading->at];
        size_t room = place->size - reading->filled;
        size_t some = left < room ? left : room;
        if (some > 0) memcpy(place->data + reading->filled, from, some);
        reading->filled += some;
        from += some;
        left -= some;
        if (reading->filled < place->size) return true;
    }
    return left == 0;
}

/* Prepares buffers for the announced sizes. */
static SaAisErrorT prepare(struct reading *reading, const uint64_t *sizes, size_t count) {
    if (count != reading->count) return SA_AIS_ERR_LIBRARY;
    for (size_t i = 0; i < count; i++) {
        struct place *place = &reading->places[i];
        place->size = sizes[i];
        place->data = reading->vector[i].dataBuffer;
        if (place->data != NULL && sizes[i] > reading->vector[i].dataSize) return SA_AIS_ERR_LIBRARY;
        if (place->data != NULL) continue;
        place->data = sizes[i] >= MAX_DATA ? NULL : malloc(sizes[i] + 1);
        if (place->data == NULL) return SA_AIS_ERR_NO_MEMORY;
        place->is_new = true;
    }
    return SA_AIS_OK;
}

static SaAisErrorT read_arrived(void *about, const void *message) {
    const struct ckpt_read_reply *reply = message;
    struct reading *reading = about;
    reading->rest = reply->rest;
    SaAisErrorT error = reply->error;
    if (error == SA_AIS_OK) error = prepare(reading, reply->sizes.items, reply->sizes.count);
    if (error == SA_AIS_OK && !fill(reading, reply->data)) error = SA_AIS_ERR_LIBRARY;
    return element_result(error, reply->element, reading->index);
}

static SaAisErrorT rest_arrived(void *reading, const void *message) {
    const struct ckpt_piece *piece = message;
    return piece->data.length > 0 && fill(reading, piece->data) ? SA_AIS_OK : SA_AIS_ERR_LIBRARY;
}

static SaAisErrorT read_all(SaCkptCheckpointHandleT handle, struct reading *reading, struct ckpt_read_element *elements) {
    const SaCkptIOVectorElementT *vector = reading->vector;
    size_t length = 0;
    for (size_t i = 0; i < reading->count; i++) {
        if (!element_id(&vector[i], &elements[i].id)) return element_result(SA_AIS_ERR_INVALID_PARAM, i, reading->index);
        elements[i].offset = vector[i].dataOffset;
        /* Without a buffer, a size of 0 requests all the data. */
        elements[i].has_size = vector[i].dataBuffer != NULL || vector[i].dataSize > 0;
        elements[i].size = vector[i].dataSize;
        length += ELEMENT_BYTES + elements[i].id.length;
    }
    ENTER(struct object *checkpoint, object_enter(&CHECKPOINT, handle));
    TRY(object_allows(checkpoint, SA_CKPT_CHECKPOINT_READ));
    const struct ckpt_read_request request = {checkpoint->number, {elements, reading->count}};
    TRY(long_call(checkpoint->session, &CKPT_READ, &request, length, read_arrived, reading));
    while (!read_is_over(reading)) {
        if (reading->rest == 0) return SA_AIS_ERR_LIBRARY;
        struct ckpt_rest_request rest = {reading->rest, reading->come};
        TRY(session_call(checkpoint->session, &CKPT_READ_REST, &rest, SA_TIME_END, rest_arrived, reading));
    }
    return SA_AIS_OK;
}

SaAisErrorT saCkptCheckpointRead(SaCkptCheckpointHandleT checkpointHandle, SaCkptIOVectorElementT *ioVector,
                                 SaUint32T numberOfElements, SaUint32T *erroneousVectorIndex) {
    if (ioVector == NULL || numberOfElements == 0) return SA_AIS_ERR_INVALID_PARAM;
    struct ckpt_read_element *elements = calloc(numberOfElements, sizeof *elements);
    struct place *places = calloc(numberOfElements, sizeof *places);
    struct reading reading = {ioVector, places, numberOfElements, .index = erroneousVectorIndex};
    bool has_memory = elements != NULL && places != NULL;
    SaAisErrorT error = has_memory ? read_all(checkpointHandle, &reading, elements) : SA_AIS_ERR_NO_MEMORY;
    for (size_t i = 0; places != NULL && i < numberOfElements; i++) {
        if (error == SA_AIS_OK) {
            ioVector[i].dataBuffer = places[i].data;
            ioVector[i].readSize = places[i].size;
        } else if (places[i].is_new) {
            free(places[i].data);
        }
    }
    free(places);
    free(elements);
    return error;
}

#ifdef SA_AIS_OPENSAF
SaAisErrorT saCkptIOVectorElementDataFree(SaCkptCheckpointHandleT checkpointHandle, void *data) {
    ENTER(struct checkpoint *checkpoint, object_enter(&CHECKPOINT, checkpointHandle));
    free(data);
    return SA_AIS_OK;
}
#endif
