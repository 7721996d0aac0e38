/* Requests that are too long for one message. */
#include <stdlib.h>
#include <string.h>

#include "ckpt.h"

#define PART_BYTES (128 * 1024)

struct whole {
    const struct operation *operation;
    session_arrived *arrived;
    void *about;
    SaAisErrorT error;
};

bool is_long(size_t length) {
    return length > PART_BYTES;
}

static void whole_arrived(void *about, const void *message) {
    struct whole *whole = about;
    const struct ckpt_whole_reply *reply = message;
    const struct proto_type *type = whole->operation->reply;
    if (type == NULL || whole->arrived == NULL) return;
    struct proto_memory memory = {0};
    void *inner = calloc(1, type->size);
    if (inner != NULL && proto_read(type, reply->reply.data, reply->reply.length, &memory, inner))
        whole->arrived(whole->about, inner);
    else whole->error = inner == NULL ? SA_AIS_ERR_NO_MEMORY : SA_AIS_ERR_LIBRARY;
    proto_free(&memory);
    free(inner);
}

/* Encodes a message into one buffer. Returns NULL if memory runs out. */
static uint8_t *written(const struct proto_type *type, const void *message, size_t *length) {
    struct proto_parts parts;
    if (!proto_write(type, message, 0, &parts)) return NULL;
    uint8_t *body = malloc(parts.length);
    *length = 0;
    for (size_t i = 0; body != NULL && i < parts.count; i++) {
        memcpy(body + *length, parts.parts[i].iov_base, parts.parts[i].iov_len);
        *length += parts.parts[i].iov_len;
    }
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
        error = session_call(session, &CKPT_PART, &part, SA_TIME_END, NULL, NULL);
    }
    free(body);
    if (error != SA_AIS_OK) return error;
    struct ckpt_whole_request all = {transfer, operation->id};
    struct whole whole = {operation, arrived, about, SA_AIS_OK};
    error = session_call(session, &CKPT_WHOLE, &all, SA_TIME_END, whole_arrived, &whole);
    return error == SA_AIS_OK ? whole.error : error;
}
