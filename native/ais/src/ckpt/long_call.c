/* Requests that are too long for one message. */
#include <stdlib.h>

#include "ckpt.h"

#define PART_BYTES (128 * 1024)

struct whole {
    const struct operation *operation;
    session_arrived *arrived;
    void *about;
};

bool is_long(size_t length) {
    return length > PART_BYTES;
}

static SaAisErrorT whole_arrived(void *about, const void *message) {
    struct whole *whole = about;
    const struct ckpt_whole_reply *reply = message;
    const struct proto_type *type = whole->operation->reply;
    if (type == NULL || whole->arrived == NULL) return SA_AIS_OK;
    struct proto_memory memory = {0};
    void *inner = proto_alloc(&memory, type->size);
    if (inner == NULL) return SA_AIS_ERR_NO_MEMORY;
    bool is_read = proto_read(type, reply->reply.data, reply->reply.length, &memory, inner);
    SaAisErrorT error = is_read ? whole->arrived(whole->about, inner) : SA_AIS_ERR_LIBRARY;
    proto_free(&memory);
    return error;
}

/* Encodes a message into one buffer. Returns NULL if memory runs out. */
static uint8_t *written(const struct proto_type *type, const void *message, size_t *length) {
    struct proto_parts parts;
    if (!proto_write(type, message, 0, &parts)) return NULL;
    uint8_t *body = malloc(parts.length);
    if (body != NULL) *length = proto_join(body, parts.parts, parts.count);
    proto_parts_free(&parts);
    return body;
}

SaAisErrorT long_call(struct session *session, const struct operation *operation, const void *request, size_t length,
                      session_arrived *arrived, void *about) {
    if (!is_long(length)) return session_call(session, operation, request, SA_TIME_END, arrived, about);
    uint8_t *body = written(operation->request, request, &length);
    if (body == NULL) return SA_AIS_ERR_NO_MEMORY;
    uint32_t transfer = session_number(session);
    SaAisErrorT error = SA_AIS_OK;
    for (size_t at = 0; at < length && error == SA_AIS_OK; at += PART_BYTES) {
        size_t left = length - at;
        struct ckpt_part_request part = {transfer, {body + at, left < PART_BYTES ? left : PART_BYTES}};
        error = object_call(session, &CKPT_PART, &part);
    }
    free(body);
    if (error != SA_AIS_OK) return error;
    struct ckpt_whole_request all = {transfer, operation->id};
    struct whole whole = {operation, arrived, about};
    return session_call(session, &CKPT_WHOLE, &all, SA_TIME_END, whole_arrived, &whole);
}
