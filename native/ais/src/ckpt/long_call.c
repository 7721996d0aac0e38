/* Requests that are too long for one message. */
#include <stdlib.h>
#include <string.h>

#include "ckpt.h"

/* See plugins/ckpt/protocol.ts. These libraries send no datagrams. */
#define LONG_REQUEST_BYTES (512 * 1024)
#define PART_BYTES (128 * 1024)

struct whole {
    const struct operation *operation;
    session_arrived *arrived;
    void *about;
    bool has_arrived;
};

bool is_long(size_t length) {
    return length > LONG_REQUEST_BYTES;
}

static SaAisErrorT whole_arrived(void *about, const void *message) {
    struct whole *whole = about;
    const struct ckpt_whole_reply *reply = message;
    const struct proto_type *type = whole->operation->reply;
    whole->has_arrived = true;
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
    struct session *session;
    struct whole *whole;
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

static SaAisErrorT execute(struct cutter *cutter, const struct ckpt_whole_request *request) {
    return session_call(cutter->session, &CKPT_WHOLE, request, SA_TIME_END, whole_arrived, cutter->whole);
}

static SaAisErrorT execute_checked(void *about) {
    struct cutter *cutter = about;
    struct ckpt_checked_request checked = {cutter->whole->operation->id, cutter->part.size};
    return execute(cutter, &(struct ckpt_whole_request){cutter->part.transfer, CKPT_WHOLE.id, &checked});
}

/* If the members check the request's length, the call that executes it need not wait for the replies to its parts. */
static SaAisErrorT transfer(struct cutter *cutter, bool is_checked) {
    struct session *session = cutter->session;
    uint32_t number = cutter->part.transfer = session_number(session);
    cutter->at = cutter->offset = 0;
    SaAisErrorT error = session_call_each(session, &CKPT_PART, next_part, is_checked ? execute_checked : NULL, cutter);
    if (error == SA_AIS_OK && !is_checked)
        error = execute(cutter, &(struct ckpt_whole_request){.transfer = number, .operation = cutter->whole->operation->id});
    /* No long request has this operation, so the service discards the parts that it has. */
    if (error != SA_AIS_OK && !cutter->whole->has_arrived)
        session_call_background(session, &CKPT_WHOLE, &(struct ckpt_whole_request){.transfer = number, .operation = CKPT_WHOLE.id});
    return error;
}

SaAisErrorT long_call(struct session *session, const struct operation *operation, const void *request, size_t length,
                      session_arrived *arrived, void *about) {
    if (!is_long(length)) return session_call(session, operation, request, SA_TIME_END, arrived, about);
    struct whole whole = {.operation = operation, .arrived = arrived, .about = about};
    struct cutter cutter = {.session = session, .whole = &whole};
    if (!proto_write(operation->request, request, 0, &cutter.encoded)) return SA_AIS_ERR_NO_MEMORY;
    cutter.part.size = cutter.encoded.length;
    cutter.joined = malloc(PART_BYTES);
    /* Members tell a read from a change by the `operation` of ckpt_whole_request. */
    bool is_checked = operation->id != CKPT_READ.id;
    SaAisErrorT error = cutter.joined == NULL ? SA_AIS_ERR_NO_MEMORY : transfer(&cutter, is_checked);
    /* A member that cannot check the length refuses the request in this way, and so all others do. */
    if (is_checked && error == SA_AIS_ERR_INVALID_PARAM && !whole.has_arrived) error = transfer(&cutter, false);
    free(cutter.joined);
    proto_parts_free(&cutter.encoded);
    return error;
}
