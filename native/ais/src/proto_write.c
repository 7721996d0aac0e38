#include <stdlib.h>
#include <string.h>

#include "proto.h"

/*
 * Byte fields of at least this length are referenced instead of copied. Shorter ones are copied, so another thread may free them while
 * the request waits for room.
 */
enum { LONG = 8192 };

struct measure {
    size_t parts;
    size_t bytes;
};

struct writer {
    uint8_t *at;
    uint8_t *part;
    struct iovec *parts;
    size_t count;
};

size_t proto_width(const struct proto_field *field) {
    switch (field->kind) {
    case PROTO_BOOL:
        return sizeof(bool);
    case PROTO_INT32:
    case PROTO_UINT32:
    case PROTO_SINT32:
    case PROTO_FIXED32:
        return 4;
    case PROTO_BYTES:
        return sizeof(struct proto_bytes);
    case PROTO_MESSAGE:
        return field->type->size;
    default:
        return 8;
    }
}

/* The wire value of a scalar. */
static uint64_t wire_value(const struct proto_field *field, const void *value) {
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

static size_t varint_length(uint64_t value) {
    size_t length = 1;
    for (; value >= 0x80; value >>= 7) length++;
    return length;
}

static size_t scalar_length(const struct proto_field *field, uint64_t value) {
    if (field->kind == PROTO_FIXED32) return 4;
    return field->kind == PROTO_FIXED64 ? 8 : varint_length(value);
}

static uint8_t *put_varint(uint8_t *at, uint64_t value) {
    for (; value >= 0x80; value >>= 7) *at++ = (uint8_t)(value | 0x80);
    *at++ = (uint8_t)value;
    return at;
}

static uint8_t *put_scalar(uint8_t *at, const struct proto_field *field, uint64_t value) {
    size_t length = field->kind == PROTO_FIXED32 ? 4 : field->kind == PROTO_FIXED64 ? 8 : 0;
    if (length == 0) return put_varint(at, value);
    for (; length > 0; length--, value >>= 8) *at++ = (uint8_t)value;
    return at;
}

static uint64_t tag_of(const struct proto_field *field) {
    unsigned wire = field->kind == PROTO_FIXED32 ? 5 : field->kind == PROTO_FIXED64 ? 1 : 0;
    if (field->repeated || field->kind == PROTO_BYTES || field->kind == PROTO_MESSAGE) wire = 2;
    return (uint64_t)field->number << 3 | wire;
}

static bool is_present(const struct proto_field *field, const void *message, const void *value) {
    if (field->presence < PROTO_POINTER) return *(const bool *)((const char *)message + field->presence);
    if (field->kind != PROTO_BYTES) return wire_value(field, value) != 0;
    const struct proto_bytes *bytes = value;
    return field->presence == PROTO_POINTER ? bytes->data != NULL : bytes->length > 0;
}

/* Returns the encoded length, and counts the referenced parts in `measure` unless it is NULL. */
static size_t message_length(const struct proto_type *type, const void *message, struct measure *measure);

static size_t block_length(const struct proto_field *field, const void *value, struct measure *measure) {
    if (field->kind == PROTO_MESSAGE) return message_length(field->type, value, measure);
    size_t length = ((const struct proto_bytes *)value)->length;
    if (length >= LONG && measure != NULL) {
        measure->parts++;
        measure->bytes += length;
    }
    return length;
}

static size_t packed_length(const struct proto_field *field, const struct proto_list *list) {
    size_t length = 0;
    size_t width = proto_width(field);
    for (size_t i = 0; i < list->count; i++) {
        length += scalar_length(field, wire_value(field, (const char *)list->items + i * width));
    }
    return length;
}

static size_t with_length(size_t length) { return varint_length(length) + length; }

static size_t field_length(const struct proto_field *field, const void *message, struct measure *measure) {
    const void *value = (const char *)message + field->offset;
    size_t tag = varint_length(tag_of(field));
    bool is_block = field->kind == PROTO_BYTES || field->kind == PROTO_MESSAGE;
    if (field->repeated) {
        const struct proto_list *list = value;
        if (list->count == 0) return 0;
        if (!is_block) return tag + with_length(packed_length(field, list));
        size_t length = 0;
        for (size_t i = 0; i < list->count; i++) {
            const void *item = (const char *)list->items + i * proto_width(field);
            length += tag + with_length(block_length(field, item, measure));
        }
        return length;
    }
    if (field->kind == PROTO_MESSAGE) {
        value = *(const void *const *)value;
        return value == NULL ? 0 : tag + with_length(block_length(field, value, measure));
    }
    if (!is_present(field, message, value)) return 0;
    if (is_block) return tag + with_length(block_length(field, value, measure));
    return tag + scalar_length(field, wire_value(field, value));
}

static size_t message_length(const struct proto_type *type, const void *message, struct measure *measure) {
    size_t length = 0;
    for (size_t i = 0; i < type->count; i++) length += field_length(&type->fields[i], message, measure);
    return length;
}

static void end_part(struct writer *writer) {
    if (writer->at > writer->part) {
        writer->parts[writer->count++] = (struct iovec){writer->part, (size_t)(writer->at - writer->part)};
    }
    writer->part = writer->at;
}

static void put_message(struct writer *writer, const struct proto_type *type, const void *message);

static void put_block(struct writer *writer, const struct proto_field *field, const void *value) {
    size_t length = block_length(field, value, NULL);
    writer->at = put_varint(put_varint(writer->at, tag_of(field)), length);
    if (field->kind == PROTO_MESSAGE) {
        put_message(writer, field->type, value);
        return;
    }
    const void *data = ((const struct proto_bytes *)value)->data;
    if (length >= LONG) {
        end_part(writer);
        writer->parts[writer->count++] = (struct iovec){(void *)(uintptr_t)data, length};
    } else if (length > 0) {
        memcpy(writer->at, data, length);
        writer->at += length;
    }
}

static void put_list(struct writer *writer, const struct proto_field *field, const struct proto_list *list) {
    if (list->count == 0) return;
    size_t width = proto_width(field);
    bool is_block = field->kind == PROTO_BYTES || field->kind == PROTO_MESSAGE;
    if (!is_block) writer->at = put_varint(put_varint(writer->at, tag_of(field)), packed_length(field, list));
    for (size_t i = 0; i < list->count; i++) {
        const void *item = (const char *)list->items + i * width;
        if (is_block) put_block(writer, field, item);
        else writer->at = put_scalar(writer->at, field, wire_value(field, item));
    }
}

static void put_message(struct writer *writer, const struct proto_type *type, const void *message) {
    for (size_t i = 0; i < type->count; i++) {
        const struct proto_field *field = &type->fields[i];
        const void *value = (const char *)message + field->offset;
        if (field->repeated) {
            put_list(writer, field, value);
        } else if (field->kind == PROTO_MESSAGE) {
            const void *nested = *(const void *const *)value;
            if (nested != NULL) put_block(writer, field, nested);
        } else if (is_present(field, message, value)) {
            if (field->kind == PROTO_BYTES) {
                put_block(writer, field, value);
            } else {
                writer->at = put_varint(writer->at, tag_of(field));
                writer->at = put_scalar(writer->at, field, wire_value(field, value));
            }
        }
    }
}

bool proto_write(const struct proto_type *type, const void *message, size_t room, struct proto_parts *out) {
    struct measure measure = {0, 0};
    out->length = room + (type == NULL ? 0 : message_length(type, message, &measure));
    size_t max_parts = 2 * measure.parts + 1;
    size_t bytes = out->length - measure.bytes;
    bool fits = max_parts <= sizeof out->few / sizeof out->few[0] && bytes <= sizeof out->little;
    out->memory = fits ? NULL : malloc(max_parts * sizeof(struct iovec) + bytes);
    if (!fits && out->memory == NULL) return false;
    out->parts = fits ? out->few : out->memory;
    uint8_t *start = fits ? out->little : (uint8_t *)(out->parts + max_parts);
    struct writer writer = {start + room, start, out->parts, 0};
    if (type != NULL) put_message(&writer, type, message);
    end_part(&writer);
    out->count = writer.count;
    return true;
}

void proto_parts_free(struct proto_parts *out) { free(out->memory); }
