#include <stdlib.h>
#include <string.h>

#include "proto.h"

/*
 * Byte fields of at least this length are referenced instead of copied. Shorter ones are copied, so another thread may free them while
 * the request waits for room.
 */
enum { LONG = 8192 };

/* A message is written twice. The first time `buffer` is NULL, and the writer only counts. */
struct writer {
    uint8_t *buffer;
    /* The bytes in the buffer, and those of referenced fields. */
    size_t copied;
    size_t referenced;
    /* The offset in the buffer at which the current part begins. */
    size_t part;
    struct iovec *parts;
    size_t count;
};

/* The wire value of a scalar. */
static inline uint64_t wire_value(const struct proto_field *field, const void *value) {
    if (field->kind == PROTO_BOOL) return *(const bool *)value;
    if (proto_width(field) == 4) {
        uint32_t bits;
        memcpy(&bits, value, sizeof bits);
        if (field->kind == PROTO_INT32) return (uint64_t)(int64_t)(int32_t)bits;
        return field->kind == PROTO_SINT32 ? (bits << 1) ^ (0 - (bits >> 31)) : bits;
    }
    uint64_t bits;
    memcpy(&bits, value, sizeof bits);
    return field->kind == PROTO_SINT64 ? (bits << 1) ^ (0 - (bits >> 63)) : bits;
}

static inline void put_byte(struct writer *writer, uint8_t byte) {
    if (writer->buffer != NULL) writer->buffer[writer->copied] = byte;
    writer->copied++;
}

static inline void put_varint(struct writer *writer, uint64_t value) {
    for (; value >= 0x80; value >>= 7) put_byte(writer, (uint8_t)(value | 0x80));
    put_byte(writer, (uint8_t)value);
}

static inline void put_scalar(struct writer *writer, const struct proto_field *field, const void *value) {
    uint64_t bits = wire_value(field, value);
    size_t length = field->kind == PROTO_FIXED32 ? 4 : field->kind == PROTO_FIXED64 ? 8 : 0;
    if (length == 0) put_varint(writer, bits);
    for (; length > 0; length--, bits >>= 8) put_byte(writer, (uint8_t)bits);
}

static bool is_present(const struct proto_field *field, const void *message, const void *value) {
    if (field->presence < PROTO_POINTER) return *(const bool *)((const char *)message + field->presence);
    if (field->kind != PROTO_BYTES) return wire_value(field, value) != 0;
    const struct proto_bytes *bytes = value;
    return field->presence == PROTO_POINTER ? bytes->data != NULL : bytes->length > 0;
}

static void end_part(struct writer *writer) {
    if (writer->copied == writer->part) return;
    writer->parts[writer->count++] = (struct iovec){writer->buffer + writer->part, writer->copied - writer->part};
    writer->part = writer->copied;
}

static void put_bytes(struct writer *writer, struct proto_bytes bytes) {
    put_varint(writer, bytes.length);
    if (bytes.length < LONG) {
        if (writer->buffer != NULL && bytes.length > 0) memcpy(writer->buffer + writer->copied, bytes.data, bytes.length);
        writer->copied += bytes.length;
        return;
    }
    if (writer->buffer != NULL) {
        end_part(writer);
        writer->parts[writer->count] = (struct iovec){(void *)(uintptr_t)bytes.data, bytes.length};
    }
    writer->count++;
    writer->referenced += bytes.length;
}

static void put_message(struct writer *writer, const struct proto_type *type, const void *message);

static void put_nested(struct writer *writer, const struct proto_type *type, const void *message) {
    /* A writer that only counts can count the length after the contents. */
    struct writer *counter = writer->buffer == NULL ? writer : &(struct writer){0};
    size_t before = counter->copied + counter->referenced;
    put_message(counter, type, message);
    put_varint(writer, counter->copied + counter->referenced - before);
    if (counter != writer) put_message(writer, type, message);
}

static void put_field(struct writer *writer, const struct proto_field *field, const void *value) {
    put_varint(writer, (uint64_t)field->number << 3 | proto_wire_type(field));
    if (field->kind == PROTO_MESSAGE) put_nested(writer, field->type, value);
    else if (field->kind == PROTO_BYTES) put_bytes(writer, *(const struct proto_bytes *)value);
    else put_scalar(writer, field, value);
}

static void put_list(struct writer *writer, const struct proto_field *field, const struct proto_list *list) {
    const char *items = list->items;
    size_t width = proto_width(field);
    if (field->kind == PROTO_BYTES || field->kind == PROTO_MESSAGE || field->is_unpacked) {
        for (size_t i = 0; i < list->count; i++) put_field(writer, field, items + i * width);
    } else if (list->count > 0) {
        struct writer packed = {0};
        for (size_t i = 0; i < list->count; i++) put_scalar(&packed, field, items + i * width);
        put_varint(writer, (uint64_t)field->number << 3 | 2);
        put_varint(writer, packed.copied);
        for (size_t i = 0; i < list->count; i++) put_scalar(writer, field, items + i * width);
    }
}

static void put_message(struct writer *writer, const struct proto_type *type, const void *message) {
    for (size_t i = 0; type != NULL && i < type->count; i++) {
        const struct proto_field *field = &type->fields[i];
        const void *value = (const char *)message + field->offset;
        if (field->repeated) {
            put_list(writer, field, value);
        } else if (field->kind == PROTO_MESSAGE) {
            const void *nested = *(const void *const *)value;
            if (nested != NULL) put_field(writer, field, nested);
        } else if (is_present(field, message, value)) {
            put_field(writer, field, value);
        }
    }
}

bool proto_write(const struct proto_type *type, const void *message, size_t room, struct proto_parts *out) {
    struct writer counter = {.copied = room};
    put_message(&counter, type, message);
    out->length = counter.copied + counter.referenced;
    size_t max_parts = 2 * counter.count + 1;
    bool fits = max_parts <= sizeof out->few / sizeof out->few[0] && counter.copied <= sizeof out->little;
    out->memory = fits ? NULL : malloc(max_parts * sizeof(struct iovec) + counter.copied);
    if (!fits && out->memory == NULL) return false;
    out->parts = fits ? out->few : out->memory;
    uint8_t *buffer = fits ? out->little : (uint8_t *)(out->parts + max_parts);
    struct writer writer = {.buffer = buffer, .copied = room, .parts = out->parts};
    put_message(&writer, type, message);
    end_part(&writer);
    out->count = writer.count;
    return true;
}

size_t proto_join(void *buffer, const struct iovec *parts, size_t count) {
    size_t length = 0;
    for (size_t i = 0; i < count; i++) {
        memcpy((char *)buffer + length, parts[i].iov_base, parts[i].iov_len);
        length += parts[i].iov_len;
    }
    return length;
}

void proto_parts_free(struct proto_parts *out) { free(out->memory); }
