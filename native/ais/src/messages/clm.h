/* Generated from plugins/clm/messages.proto by "chorale proto --c". Do not edit. */
#ifndef CLM_MESSAGES_H
#define CLM_MESSAGES_H

#include "proto.h"

/* A node's description of itself, sent at each synchronization. */
struct clm_announcement {
    /* SaClmNodeAddressFamilyT: 1 IPv4, 2 IPv6; 0 if the node has no such address. */
    uint32_t family;
    /* In network byte order. */
    struct proto_bytes address;
    struct proto_bytes name;
    /* Nanoseconds since 1970. */
    int64_t boot;
};
extern const struct proto_type clm_announcement_type;

struct clm_member {
    uint32_t node;
    /* Identifies the current run of the node's engine. */
    uint32_t run;
    const struct clm_announcement *about;
    /* The number of the view in which the node became a member. */
    uint64_t initial_view;
};
extern const struct proto_type clm_member_type;

/* A membership view: the synchronization record, and the reply to "track". */
struct clm_view {
    uint64_t number;
    /* By node id, ascending. */
    struct { const struct clm_member *items; size_t count; } members;
};
extern const struct proto_type clm_view_type;

struct clm_track_request {
    /* Also track later changes. */
    bool changes;
};
extern const struct proto_type clm_track_request_type;

struct clm_node_request {
    /* 0xFFFFFFFF: the client's own node. */
    uint32_t node;
};
extern const struct proto_type clm_node_request_type;

struct clm_change {
    const struct clm_member *member;
    /* SaClmClusterChangesT. */
    uint32_t change;
};
extern const struct proto_type clm_change_type;

/* Notice 1, to tracking clients. */
struct clm_transition {
    uint64_t number;
    /* The current members and the nodes that left. */
    struct { const struct clm_change *items; size_t count; } changes;
};
extern const struct proto_type clm_transition_type;

#endif
