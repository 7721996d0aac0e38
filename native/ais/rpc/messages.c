#include <stdlib.h>

#include "client.h"

/* A message with the memory of its fields. Its encoded bytes follow it. */
struct owned {
    struct proto_memory memory;
    max_align_t message[];
};

void chorale_free(void *message) {
    if (message == NULL) return;
    struct owned *owned = (struct owned *)((char *)message - offsetof(struct owned, message));
    proto_free(&owned->memory);
    free(owned);
}

static void *decode_parts(const struct proto_type *type, const struct iovec *parts, size_t count, size_t length) {
    struct owned *owned = malloc(sizeof *owned + type->size + length);
    if (owned == NULL) return NULL;
    owned->memory = (struct proto_memory){0};
    char *bytes = (char *)owned->message + type->size;
    if (length > 0) proto_join(bytes, parts, count);
    if (proto_read(type, bytes, length, &owned->memory, owned->message)) return owned->message;
    chorale_free(owned->message);
    return NULL;
}

void *message_decode(const struct proto_type *type, struct proto_bytes bytes) {
    return decode_parts(type, &(struct iovec){(void *)(uintptr_t)bytes.data, bytes.length}, 1, bytes.length);
}

void *message_copy(const struct proto_type *type, const void *message) {
    struct proto_parts out;
    if (!proto_write(type, message, 0, &out)) return NULL;
    void *copy = decode_parts(type, out.parts, out.count, out.length);
    proto_parts_free(&out);
    return copy;
}

static bool is_utf8(const struct proto_bytes *text) {
    static const uint32_t SMALLEST[] = {0, 0x80, 0x800, 0x10000};
    const uint8_t *bytes = text->data;
    for (size_t at = 0; at < text->length;) {
        uint32_t point = bytes[at++];
        if (point < 0x80) continue;
        size_t more = point >= 0xf0 ? 3 : point >= 0xe0 ? 2 : 1;
        if (point < 0xc0 || point >= 0xf8 || text->length - at < more) return false;
        point &= 0x3f >> more;
        for (size_t end = at + more; at < end; at++) {
            if ((bytes[at] & 0xc0) != 0x80) return false;
            point = point << 6 | (bytes[at] & 0x3f);
        }
        if (point < SMALLEST[more] || point > 0x10ffff || (point >= 0xd800 && point < 0xe000)) return false;
    }
    return true;
}

/* The engine would read different keys with invalid bytes as the same string. */
bool message_has_valid_text(const struct proto_type *type, const void *message) {
    for (const struct proto_field *field = type->fields; field != NULL && field < type->fields + type->count; field++) {
        if (!field->is_text && field->kind != PROTO_MESSAGE) continue;
        void *value = (char *)(uintptr_t)message + field->offset;
        struct proto_list list = {value, 1};
        if (field->repeated) memcpy(&list, value, sizeof list);
        else if (field->kind == PROTO_MESSAGE) memcpy(&list.items, value, sizeof list.items);
        for (size_t i = 0; list.items != NULL && i < list.count; i++) {
            const void *item = (char *)list.items + i * proto_width(field);
            if (!(field->is_text ? is_utf8(item) : message_has_valid_text(field->type, item))) return false;
        }
    }
    return true;
}
