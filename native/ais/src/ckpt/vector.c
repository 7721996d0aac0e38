/* Writing and reading sections. */
#include <stdlib.h>
#include <string.h>

#include "ckpt.h"

/* Encoding overhead of an element, besides its id and data. */
#define ELEMENT_BYTES 32

/* The error of a vector operation, and the element that caused it. */
struct outcome {
    SaAisErrorT error;
    uint32_t element;
};

/* Returns the call's error, or else the element's error along with its index. */
static SaAisErrorT report_element(SaAisErrorT error, struct outcome outcome, SaUint32T *index) {
    if (error != SA_AIS_OK || outcome.error == SA_AIS_OK) return error;
    if (index != NULL) *index = outcome.element;
    return outcome.error;
}

static bool is_range(const SaCkptIOVectorElementT *element) {
    return element->dataSize <= MAX_DATA && element->dataOffset <= MAX_SERVICE_SIZE;
}

static void write_arrived(void *about, const void *message) {
    const struct ckpt_write_reply *reply = message;
    *(struct outcome *)about = (struct outcome){reply->error, reply->element};
}

SaAisErrorT saCkptCheckpointWrite(SaCkptCheckpointHandleT checkpointHandle, const SaCkptIOVectorElementT *ioVector,
                                  SaUint32T numberOfElements, SaUint32T *erroneousVectorIndex) {
    struct checkpoint *checkpoint;
    struct ckpt_write_element few[8];
    if (ioVector == NULL || numberOfElements == 0) return SA_AIS_ERR_INVALID_PARAM;
    struct ckpt_write_element *elements = few;
    if (numberOfElements > sizeof few / sizeof *few) elements = calloc(numberOfElements, sizeof *elements);
    if (elements == NULL) return SA_AIS_ERR_NO_MEMORY;
    struct outcome outcome = {SA_AIS_OK, 0};
    size_t length = 0;
    for (; outcome.element < numberOfElements; outcome.element++) {
        const SaCkptIOVectorElementT *given = &ioVector[outcome.element];
        struct ckpt_write_element *element = &elements[outcome.element];
        outcome.error = section_id(&given->sectionId, &element->id);
        if (!is_range(given) || (given->dataSize > 0 && given->dataBuffer == NULL)) outcome.error = SA_AIS_ERR_INVALID_PARAM;
        if (outcome.error != SA_AIS_OK) break;
        element->offset = given->dataOffset;
        element->data = (struct proto_bytes){given->dataBuffer, given->dataSize};
        length += ELEMENT_BYTES + element->id.length + element->data.length;
    }
    SaAisErrorT error = SA_AIS_OK;
    if (outcome.error == SA_AIS_OK) {
        error = checkpoint_enter(checkpointHandle, SA_CKPT_CHECKPOINT_WRITE, &checkpoint);
        if (error == SA_AIS_OK) {
            const struct ckpt_write_request request = {checkpoint->object.number, {elements, numberOfElements}};
            bool for_all = is_long(length) || checkpoint_writes_all(checkpoint);
            error = object_leave(checkpoint,
                                 long_call(checkpoint->object.session, for_all ? &CKPT_WRITE : &CKPT_WRITE_ACTIVE,
                                           &request, length, write_arrived, &outcome));
        }
    }
    if (elements != few) free(elements);
    return report_element(error, outcome, erroneousVectorIndex);
}

SaAisErrorT saCkptSectionOverwrite(SaCkptCheckpointHandleT checkpointHandle, const SaCkptSectionIdT *sectionId,
                                   const void *dataBuffer, SaSizeT dataSize) {
    struct checkpoint *checkpoint;
    struct ckpt_overwrite_request request = {.data = {dataBuffer, dataSize}};
    SaAisErrorT error = section_id(sectionId, &request.id);
    if (error == SA_AIS_OK && (dataBuffer == NULL || dataSize > MAX_DATA)) error = SA_AIS_ERR_INVALID_PARAM;
    if (error == SA_AIS_OK) error = checkpoint_enter(checkpointHandle, SA_CKPT_CHECKPOINT_WRITE, &checkpoint);
    if (error != SA_AIS_OK) return error;
    request.handle = checkpoint->object.number;
    bool for_all = is_long(dataSize) || checkpoint_writes_all(checkpoint);
    return object_leave(checkpoint,
                        long_call(checkpoint->object.session, for_all ? &CKPT_OVERWRITE : &CKPT_OVERWRITE_ACTIVE,
                                  &request, dataSize, NULL, NULL));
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
    struct outcome outcome;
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

static void read_arrived(void *about, const void *message) {
    const struct ckpt_read_reply *reply = message;
    struct reading *reading = about;
    reading->outcome = (struct outcome){reply->error, reply->element};
    if (reply->error != SA_AIS_OK) return;
    reading->rest = reply->rest;
    reading->outcome.error = prepare(reading, reply->sizes.items, reply->sizes.count);
    if (reading->outcome.error == SA_AIS_OK && !fill(reading, reply->data)) reading->outcome.error = SA_AIS_ERR_LIBRARY;
}

static void rest_arrived(void *about, const void *message) {
    const struct ckpt_piece *piece = message;
    struct reading *reading = about;
    if (piece->data.length == 0 || !fill(reading, piece->data)) reading->outcome.error = SA_AIS_ERR_LIBRARY;
}

static SaAisErrorT read_all(struct checkpoint *checkpoint, const struct ckpt_read_request *request, size_t length,
                            struct reading *reading) {
    struct session *session = checkpoint->object.session;
    SaAisErrorT error = long_call(session, &CKPT_READ, request, length, read_arrived, reading);
    while (error == SA_AIS_OK && reading->outcome.error == SA_AIS_OK && !read_is_over(reading)) {
        if (reading->rest == 0) return SA_AIS_ERR_LIBRARY;
        struct ckpt_rest_request rest = {reading->rest, reading->come};
        error = session_call(session, &CKPT_READ_REST, &rest, SA_TIME_END, rest_arrived, reading);
    }
    return error;
}

/* Without a buffer, a size of 0 requests all the data. */
static SaAisErrorT read_elements(const SaCkptIOVectorElementT *vector, size_t count, struct ckpt_read_element *elements,
                                 struct outcome *outcome, size_t *length) {
    for (size_t i = 0; i < count; i++) {
        outcome->element = i;
        outcome->error = section_id(&vector[i].sectionId, &elements[i].id);
        if (!is_range(&vector[i])) outcome->error = SA_AIS_ERR_INVALID_PARAM;
        if (outcome->error != SA_AIS_OK) break;
        elements[i].offset = vector[i].dataOffset;
        elements[i].has_size = vector[i].dataBuffer != NULL || vector[i].dataSize > 0;
        elements[i].size = vector[i].dataSize;
        *length += ELEMENT_BYTES + elements[i].id.length;
    }
    return outcome->error;
}

SaAisErrorT saCkptCheckpointRead(SaCkptCheckpointHandleT checkpointHandle, SaCkptIOVectorElementT *ioVector,
                                 SaUint32T numberOfElements, SaUint32T *erroneousVectorIndex) {
    struct checkpoint *checkpoint;
    if (ioVector == NULL || numberOfElements == 0) return SA_AIS_ERR_INVALID_PARAM;
    struct ckpt_read_element *elements = calloc(numberOfElements, sizeof *elements);
    struct place *places = calloc(numberOfElements, sizeof *places);
    struct reading reading = {.vector = ioVector, .places = places, .count = numberOfElements};
    size_t length = 0;
    SaAisErrorT error = elements == NULL || places == NULL ? SA_AIS_ERR_NO_MEMORY : SA_AIS_OK;
    if (error == SA_AIS_OK && read_elements(ioVector, numberOfElements, elements, &reading.outcome, &length) == SA_AIS_OK) {
        error = checkpoint_enter(checkpointHandle, SA_CKPT_CHECKPOINT_READ, &checkpoint);
        if (error == SA_AIS_OK) {
            const struct ckpt_read_request request = {checkpoint->object.number, {elements, numberOfElements}};
            error = object_leave(checkpoint, read_all(checkpoint, &request, length, &reading));
        }
    }
    error = report_element(error, reading.outcome, erroneousVectorIndex);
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
    struct checkpoint *checkpoint;
    SaAisErrorT error = checkpoint_enter(checkpointHandle, 0, &checkpoint);
    if (error != SA_AIS_OK) return error;
    free(data);
    return object_leave(checkpoint, SA_AIS_OK);
}
#endif
