#include <stdlib.h>
#include <string.h>

#include "proto.h"

enum {
    BLOCK = 2048,
    /* Maximum nesting of messages, as in protoc. */
    MAX_DEPTH = 100
};

struct proto_block {
    struct proto_block *next;
    size_t used;
    size_t size;
    max_align_t bytes[];
};

struct reader {
    const uint8_t *at;
    const uint8_t *end;
    struct proto_memory *memory;
    unsigned depth;
};

void *proto_alloc(struct proto_memory *memory, size_t size) {
    size = (size + sizeof(max_align_t) - 1) / sizeof(max_align_t) * sizeof(max_align_t);
    struct proto_block *block = memory->blocks;
    if (block == NULL || block->size - block->used < size) {
        size_t room = size > BLOCK ? size : BLOCK;
        block = malloc(sizeof *block + room);
        if (block == NULL) return NULL;
        *block = (struct proto_block){memory->blocks, 0, room};
        memory->blocks = block;
    }
    void *taken = (char *)block->bytes + block->used;
    block->used += size;
    return memset(taken, 0, size);
}

void *proto_copy(struct proto_memory *memory, struct proto_bytes bytes) {
    void *copy = proto_alloc(memory, bytes.length + 1);
    if (copy != NULL && bytes.length > 0) memcpy(copy, bytes.data, bytes.length);
    return copy;
}

void proto_free(struct proto_memory *memory) {
    while (memory->blocks != NULL) {
        struct proto_block *block = memory->blocks;
        memory->blocks = block->next;
        free(block);
    }
}

static bool get_varint(struct reader *reader, uint64_t *value) {
    *value = 0;
    for (unsigned shift = 0; shift < 64 && reader->at < reader->end; shift += 7) {
        uint8_t byte = *reader->at++;
        *value |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80) return true;
    }
    return false;
}

static bool get_fixed(struct reader *reader, size_t length, uint64_t *value) {
    if ((size_t)(reader->end - reader->at) < length) return false;
    *value = 0;
    for (size_t i = 0; i < length; i++) *value |= (uint64_t)*reader->at++ << 8 * i;
    return true;
}

/* Reads a length-delimited block. */
static bool get_block(struct reader *reader, struct reader *block) {
    uint64_t length;
    if (!get_varint(reader, &length) || length > (uint64_t)(reader->end - reader->at)) return false;
    *block = (struct reader){reader->at, reader->at + length, reader->memory, reader->depth + 1};
    reader->at += length;
    return true;
}

static bool get_tag(struct reader *reader, uint64_t *tag) { return get_varint(reader, tag) && *tag >= 8 && *tag <= UINT32_MAX; }

static bool skip(struct reader *reader, uint64_t tag);

/* A group of proto2 ends with the next wire type. */
static bool skip_group(struct reader *reader, uint64_t start) {
    uint64_t tag;
    bool is_valid = ++reader->depth <= MAX_DEPTH;
    while (is_valid && (is_valid = get_tag(reader, &tag)) && tag != start + 1) is_valid = skip(reader, tag);
    reader->depth--;
    return is_valid;
}

static bool skip(struct reader *reader, uint64_t tag) {
    unsigned wire = tag & 7;
    uint64_t ignored;
    struct reader block;
    if (wire == 0) return get_varint(reader, &ignored);
    if (wire == 1) return get_fixed(reader, 8, &ignored);
    if (wire == 2) return get_block(reader, &block);
    if (wire == 3) return skip_group(reader, tag);
    return wire == 5 && get_fixed(reader, 4, &ignored);
}

static bool get_scalar(struct reader *reader, const struct proto_field *field, void *value) {
    uint64_t bits;
    unsigned wire = proto_wire_type(field);
    if (!(wire == 0 ? get_varint(reader, &bits) : get_fixed(reader, wire == 1 ? 8 : 4, &bits))) return false;
    if (field->kind == PROTO_SINT32) bits = (uint32_t)bits;
    if (field->kind == PROTO_SINT32 || field->kind == PROTO_SINT64) bits = (bits >> 1) ^ (0 - (bits & 1));
    if (field->kind == PROTO_BOOL) {
        *(bool *)value = bits != 0;
    } else if (proto_width(field) == 4) {
        uint32_t half = (uint32_t)bits;
        memcpy(value, &half, sizeof half);
    } else {
        memcpy(value, &bits, sizeof bits);
    }
    return true;
}

/* Appends an item, growing the list if necessary. */
static void *add(struct proto_memory *memory, struct proto_list *list, size_t width) {
    size_t count = list->count;
    if ((count & (count - 1)) == 0) {
        void *items = proto_alloc(memory, (count == 0 ? 1 : 2 * count) * width);
        if (items == NULL) return NULL;
        if (count > 0) memcpy(items, list->items, count * width);
        list->items = items;
    }
    list->count++;
    return (char *)list->items + count * width;
}

static bool get_message(struct reader *reader, const struct proto_type *type, void *message);

static bool get_value(struct reader *reader, const struct proto_field *field, void *value) {
    struct reader block;
    if (proto_wire_type(field) != 2) return get_scalar(reader, field, value);
    if (!get_block(reader, &block)) return false;
    if (field->kind == PROTO_MESSAGE) return get_message(&block, field->type, value);
    *(struct proto_bytes *)value = (struct proto_bytes){block.at, (size_t)(block.end - block.at)};
    return true;
}

static bool get_repeated(struct reader *reader, const struct proto_field *field, unsigned wire, void *list) {
    struct reader packed;
    if (wire == proto_wire_type(field)) {
        void *value = add(reader->memory, list, proto_width(field));
        return value != NULL && get_value(reader, field, value);
    }
    bool is_valid = get_block(reader, &packed);
    while (is_valid && packed.at < packed.end) is_valid = get_repeated(&packed, field, proto_wire_type(field), list);
    return is_valid;
}

static bool get_field(struct reader *reader, const struct proto_field *field, unsigned wire, void *message) {
    void *value = (char *)message + field->offset;
    if (field->repeated) return get_repeated(reader, field, wire, value);
    if (field->presence < PROTO_POINTER) *(bool *)((char *)message + field->presence) = true;
    if (field->kind == PROTO_MESSAGE) {
        /* A second occurrence is merged into the first. */
        void *nested = *(void **)value != NULL ? *(void **)value : proto_alloc(reader->memory, field->type->size);
        if (nested == NULL) return false;
        *(void **)value = nested;
        value = nested;
    }
    return get_value(reader, field, value);
}

/* Of the members of a oneof, the last one counts. */
static void clear_rivals(const struct proto_type *type, const struct proto_field *field, void *message) {
    for (const struct proto_field *rival = type->fields; rival < type->fields + type->count; rival++) {
        if (rival == field || rival->oneof != field->oneof) continue;
        if (rival->presence < PROTO_POINTER) *(bool *)((char *)message + rival->presence) = false;
        memset((char *)message + rival->offset, 0, rival->kind == PROTO_MESSAGE ? sizeof(void *) : proto_width(rival));
    }
}

/* Merges the fields into `message`. */
static bool get_message(struct reader *reader, const struct proto_type *type, void *message) {
    if (reader->depth > MAX_DEPTH) return false;
    /* Fields usually arrive in number order. */
    size_t next = 0;
    while (reader->at < reader->end) {
        uint64_t tag;
        if (!get_tag(reader, &tag)) return false;
        unsigned wire = tag & 7;
        const struct proto_field *field = NULL;
        for (size_t i = 0; i < type->count && field == NULL; i++) {
            const struct proto_field *candidate = &type->fields[(next + i) % type->count];
            bool is_packed = candidate->repeated && wire == 2;
            if (candidate->number == tag >> 3 && (proto_wire_type(candidate) == wire || is_packed)) {
                field = candidate;
                next = (next + i) % type->count;
            }
        }
        if (field != NULL && field->oneof != 0) clear_rivals(type, field, message);
        if (!(field == NULL ? skip(reader, tag) : get_field(reader, field, wire, message))) return false;
    }
    return true;
}

bool proto_read(const struct proto_type *type, const void *bytes, size_t length, struct proto_memory *memory,
                void *message) {
    struct reader reader = {bytes, (const uint8_t *)bytes + length, memory, 0};
    memset(message, 0, type->size);
    return get_message(&reader, type, message);
}
