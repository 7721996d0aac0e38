/* Generated from plugins/ckpt/messages.proto by "chorale proto --c". Do not edit. */
#ifndef CKPT_MESSAGES_H
#define CKPT_MESSAGES_H

#include "proto.h"

/* SaCkptCheckpointCreationAttributesT. */
struct ckpt_attributes {
    uint32_t flags;
    uint64_t checkpointSize;
    int64_t retentionDuration;
    uint32_t maxSections;
    uint64_t maxSectionSize;
    uint64_t maxSectionIdSize;
    /* Only section sizes are limited; checkpointSize is not enforced. */
    bool anyTotal;
};
extern const struct proto_type ckpt_attributes_type;

struct ckpt_open_request {
    /* The client's number for the new handle. */
    uint32_t handle;
    struct proto_bytes name;
    uint32_t flags;
    /* With CREATE only. */
    const struct ckpt_attributes *attributes;
};
extern const struct proto_type ckpt_open_request_type;

struct ckpt_open_reply {
    /* The library needs the creation flags to detect some errors itself. */
    uint32_t creationFlags;
};
extern const struct proto_type ckpt_open_reply_type;

/* Used by close and other requests without further arguments. */
struct ckpt_handle_request {
    uint32_t handle;
};
extern const struct proto_type ckpt_handle_request_type;

struct ckpt_name_request {
    struct proto_bytes name;
};
extern const struct proto_type ckpt_name_request_type;

struct ckpt_retention_request {
    uint32_t handle;
    int64_t duration;
};
extern const struct proto_type ckpt_retention_request_type;

struct ckpt_status {
    const struct ckpt_attributes *attributes;
    uint32_t sections;
    uint64_t memoryUsed;
};
extern const struct proto_type ckpt_status_type;

struct ckpt_section_create_request {
    uint32_t handle;
    /* If empty, the service generates the id. */
    struct proto_bytes id;
    int64_t expiration;
    struct proto_bytes data;
};
extern const struct proto_type ckpt_section_create_request_type;

struct ckpt_section_request {
    uint32_t handle;
    struct proto_bytes id;
};
extern const struct proto_type ckpt_section_request_type;

struct ckpt_section_id {
    struct proto_bytes id;
};
extern const struct proto_type ckpt_section_id_type;

struct ckpt_expiration_request {
    uint32_t handle;
    struct proto_bytes id;
    int64_t expiration;
};
extern const struct proto_type ckpt_expiration_request_type;

struct ckpt_overwrite_request {
    uint32_t handle;
    struct proto_bytes id;
    struct proto_bytes data;
};
extern const struct proto_type ckpt_overwrite_request_type;

struct ckpt_write_request {
    uint32_t handle;
    struct { const struct ckpt_write_element *items; size_t count; } elements;
};
extern const struct proto_type ckpt_write_request_type;

struct ckpt_write_element {
    struct proto_bytes id;
    uint64_t offset;
    struct proto_bytes data;
};
extern const struct proto_type ckpt_write_element_type;

/* An SaAisErrorT (1 is SA_AIS_OK) and the index of the failing element. */
struct ckpt_write_reply {
    uint32_t error;
    uint32_t element;
    /* A human-readable cause. */
    struct proto_bytes cause;
};
extern const struct proto_type ckpt_write_reply_type;

struct ckpt_read_request {
    uint32_t handle;
    struct { const struct ckpt_read_element *items; size_t count; } elements;
};
extern const struct proto_type ckpt_read_request_type;

struct ckpt_read_element {
    struct proto_bytes id;
    uint64_t offset;
    /* If absent, reads to the end of the section. */
    bool has_size;
    uint64_t size;
};
extern const struct proto_type ckpt_read_element_type;

struct ckpt_read_reply {
    uint32_t error;
    uint32_t element;
    /* The size of each element's data, which is concatenated in order. */
    struct { const uint64_t *items; size_t count; } sizes;
    struct proto_bytes data;
    /* The number with which to request the remaining data; 0 if there is none. */
    uint32_t rest;
    struct proto_bytes cause;
};
extern const struct proto_type ckpt_read_reply_type;

struct ckpt_rest_request {
    uint32_t rest;
    uint64_t offset;
};
extern const struct proto_type ckpt_rest_request_type;

struct ckpt_piece {
    struct proto_bytes data;
};
extern const struct proto_type ckpt_piece_type;

struct ckpt_iterate_request {
    uint32_t handle;
    /* The client's number for the iteration. */
    uint32_t iteration;
    /* SaCkptSectionsChosenT. */
    uint32_t chosen;
    int64_t time;
};
extern const struct proto_type ckpt_iterate_request_type;

struct ckpt_iteration_request {
    uint32_t iteration;
};
extern const struct proto_type ckpt_iteration_request_type;

/* Without a descriptor, there are no more sections. */
struct ckpt_next_reply {
    const struct ckpt_descriptor *descriptor;
};
extern const struct proto_type ckpt_next_reply_type;

struct ckpt_descriptor {
    struct proto_bytes id;
    int64_t expiration;
    uint64_t size;
    int64_t lastUpdate;
};
extern const struct proto_type ckpt_descriptor_type;

/* One part of a request that is too large for one message. */
struct ckpt_part_request {
    uint32_t transfer;
    struct proto_bytes data;
};
extern const struct proto_type ckpt_part_request_type;

/* Executes the request reassembled from the parts. */
struct ckpt_whole_request {
    uint32_t transfer;
    /* The id of the request's operation. */
    uint32_t operation;
};
extern const struct proto_type ckpt_whole_request_type;

struct ckpt_whole_reply {
    struct proto_bytes reply;
};
extern const struct proto_type ckpt_whole_reply_type;

/* Synchronization records, in this order: the space, each checkpoint followed by its sections, then the parts. */
struct ckpt_state_record {
    const struct ckpt_space_record *space;
    const struct ckpt_checkpoint_record *checkpoint;
    const struct ckpt_section_record *section;
    const struct ckpt_part_record *part;
};
extern const struct proto_type ckpt_state_record_type;

struct ckpt_space_record {
    uint64_t lastStamp;
};
extern const struct proto_type ckpt_space_record_type;

struct ckpt_checkpoint_record {
    struct proto_bytes id;
    struct proto_bytes name;
    const struct ckpt_attributes *attributes;
    bool unlinked;
    /* The most recent rings in which the content changed, newest last. */
    struct { const struct ckpt_change_record *items; size_t count; } history;
    uint64_t generated;
    /* The node of the active replica, and its run. */
    struct proto_bytes active;
    struct { const struct ckpt_open_record *items; size_t count; } opens;
};
extern const struct proto_type ckpt_checkpoint_record_type;

struct ckpt_change_record {
    struct proto_bytes ring;
    uint64_t count;
    uint32_t node;
};
extern const struct proto_type ckpt_change_record_type;

struct ckpt_open_record {
    struct proto_bytes owner;
    uint32_t handle;
    uint32_t flags;
};
extern const struct proto_type ckpt_open_record_type;

/* A section or, with an offset, further data of the preceding one. */
struct ckpt_section_record {
    struct proto_bytes id;
    int64_t expiration;
    int64_t lastUpdate;
    uint64_t size;
    uint64_t offset;
    struct proto_bytes data;
    /* The number of the checkpoint change that created the section. */
    uint64_t made;
};
extern const struct proto_type ckpt_section_record_type;

struct ckpt_part_record {
    struct proto_bytes owner;
    uint32_t transfer;
    struct proto_bytes data;
};
extern const struct proto_type ckpt_part_record_type;

/* Notice 1, to a client with an open handle: a merge replaced the content with that of another partition. */
struct ckpt_replaced {
    uint32_t handle;
};
extern const struct proto_type ckpt_replaced_type;

#endif
