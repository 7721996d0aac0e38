/* Requests that are too long for one message. */
#include <stdlib.h>
#include <string.h>

#include "ckpt.h"

/* See plugins/ckpt/protocol.ts. These libraries send no datagrams, so they send longer requests whole. */
#define LONG_REQUEST_BYTES (512 * 1024)
#define PART_BYTES (128 * 1024)

struct whole {
    const struct operation *operation;
    session_arrived *arrived;
    void *about;
};

bool is_long(size_t length) {
    return length > LONG_REQUEST_BYTES;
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

/* Cuts an encoded request into parts. */
struct cutter {
    struct proto_parts encoded;
    /* The position in it. */
    size_t at;
    size_t offset;
    /* For a part that has several pieces of the encoding. */
    uint8_t *joined;
    struct ckpt_part_request part;
};

static const void *next_part(void *about) {
    struct cutter *cutter = about;
    struct proto_bytes *data = &cutter->part.data;
    *data = (struct proto_bytes){cutter->joined, 0};
    while (data->length < PART_BYTES && cutter->at < cutter->encoded.count) {
        const struct iovec *piece = &cutter->encoded.parts[cutter->at];
        const uint8_t *from = (const uint8_t *)piece->iov_base + cutter->offset;
        size_t left = piece->iov_len - cutter->offset, room = PART_BYTES - data->length;
        size_t some = left < room ? left : room;
        if (some == PART_BYTES) data->data = from;
        else memcpy(cutter->joined + data->length, from, some);
        data->length += some;
        cutter->offset = some == left ? 0 : cutter->offset + some;
        if (some == left) cutter->at++;
    }
    return data->length > 0 ? &cutter->part : NULL;
}

static SaAisErrorT send_parts(struct session *session, uint32_t transfer, const struct proto_type *type, const void *request) {
    struct cutter cutter = {.part = {.transfer = transfer}};
    if (!proto_write(type, request, 0, &cutter.encoded)) return SA_AIS_ERR_NO_MEMORY;
    cutter.part.size = cutter.encoded.length;
    cutter.joined = malloc(PART_BYTES);
    SaAisErrorT error = cutter.joined == NULL ? SA_AIS_ERR_NO_MEMORY : session_call_each(session, &CKPT_PART, next_part, &cutter);
    free(cutter.joined);
    proto_parts_free(&cutter.encoded);
    return error;
}

SaAisErrorT long_call(struct session *session, const struct operation *operation, const void *request, size_t length,
                      session_arrived *arrived, void *about) {
    if (!is_long(length)) return session_call(session, operation, request, SA_TIME_END, arrived, about);
    uint32_t transfer = session_number(session);
    SaAisErrorT error = send_parts(session, transfer, operation->request, request);
    if (error != SA_AIS_OK) {
        /* No long request has this operation, so the service discards the parts that it has. */
        session_call_background(session, &CKPT_WHOLE, &(struct ckpt_whole_request){transfer, CKPT_WHOLE.id});
        return error;
    }
    struct ckpt_whole_request all = {transfer, operation->id};
    struct whole whole = {operation, arrived, about};
    return session_call(session, &CKPT_WHOLE, &all, SA_TIME_END, whole_arrived, &whole);
}
