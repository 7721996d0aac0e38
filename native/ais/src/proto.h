/* Encodes and decodes the messages of the .proto files, using the structures and tables that `chorale proto --c` generates. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

#ifdef __cplusplus
extern "C" {
#endif

/* In a decoded message `data` points into the input. It is NULL for an absent optional field. */
struct proto_bytes {
    const void *data;
    size_t length;
};

/* How a repeated field is stored; in the structures `items` has its type. */
struct proto_list {
    void *items;
    size_t count;
};

enum proto_kind {
    PROTO_BOOL,
    PROTO_INT32,
    PROTO_UINT32,
    PROTO_SINT32,
    PROTO_INT64,
    PROTO_UINT64,
    PROTO_SINT64,
    PROTO_FIXED32,
    PROTO_FIXED64,
    PROTO_BYTES,
    /* A pointer to the message, or null. */
    PROTO_MESSAGE
};

enum {
    /* The field is present if it differs from its default. */
    PROTO_ALWAYS = 0xffff,
    /* The field is present if its pointer is not null. */
    PROTO_POINTER = 0xfffe
};

struct proto_type;

struct proto_field {
    uint32_t number;
    uint8_t kind;
    bool repeated;
    /* The offset of the field, and that of its presence flag or one of the constants above. */
    uint16_t offset;
    uint16_t presence;
    const struct proto_type *type;
    /* The same for all members of a oneof, and 0 for other fields. */
    uint16_t oneof;
    /* A list of numbers is written as one field for each. */
    bool is_unpacked;
    bool is_text;
};

struct proto_type {
    size_t size;
    const struct proto_field *fields;
    size_t count;
};

/* An arena for the allocations of a decoded message. Initialize it with {0}. */
struct proto_memory {
    struct proto_block *blocks;
};

/* Allocates zeroed bytes, valid until proto_free. Returns NULL if memory runs out. */
void *proto_alloc(struct proto_memory *memory, size_t size);
/* The same with a copy of `bytes`, followed by a zero byte. */
void *proto_copy(struct proto_memory *memory, struct proto_bytes bytes);
void proto_free(struct proto_memory *memory);

/* Decodes a message. Returns false for malformed input, or if memory runs out. */
bool proto_read(const struct proto_type *type, const void *bytes, size_t length, struct proto_memory *memory,
                void *message);

/* An encoded message. Short fields are copied; long byte fields are referenced. */
struct proto_parts {
    struct iovec *parts;
    size_t count;
    /* The total length. */
    size_t length;
    void *memory;
    struct iovec few[8];
    uint8_t little[1024];
};

/* Encodes a message after `room` header bytes at parts[0].iov_base, which the caller fills. Returns false if memory runs out. */
bool proto_write(const struct proto_type *type, const void *message, size_t room, struct proto_parts *out);
void proto_parts_free(struct proto_parts *out);

/* Copies parts into one buffer, and returns their length. */
size_t proto_join(void *buffer, const struct iovec *parts, size_t count);

/* The wire type of a field's value. */
static inline unsigned proto_wire_type(const struct proto_field *field) {
    if (field->kind == PROTO_BYTES || field->kind == PROTO_MESSAGE) return 2;
    return field->kind == PROTO_FIXED32 ? 5 : field->kind == PROTO_FIXED64 ? 1 : 0;
}

/* The size of a field's value in the C structure. */
static inline size_t proto_width(const struct proto_field *field) {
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

#ifdef __cplusplus
}
#endif
