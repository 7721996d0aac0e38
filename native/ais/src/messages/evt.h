/* Generated from plugins/evt/messages.proto by "chorale proto --c". Do not edit. */
#ifndef EVT_MESSAGES_H
#define EVT_MESSAGES_H

#include "proto.h"

struct evt_open_request {
    /* The client's number for the new handle. */
    uint32_t channel;
    struct proto_bytes name;
    /* SaEvtChannelOpenFlagsT. */
    uint32_t flags;
};
extern const struct proto_type evt_open_request_type;

struct evt_close_request {
    uint32_t channel;
};
extern const struct proto_type evt_close_request_type;

struct evt_unlink_request {
    struct proto_bytes name;
};
extern const struct proto_type evt_unlink_request_type;

struct evt_publish_request {
    uint32_t channel;
    struct { const struct proto_bytes *items; size_t count; } patterns;
    uint32_t priority;
    /* Nanoseconds. */
    int64_t retention;
    struct proto_bytes publisher;
    struct proto_bytes data;
};
extern const struct proto_type evt_publish_request_type;

struct evt_publish_reply {
    uint64_t id;
    /* Nanoseconds since 1970. */
    int64_t time;
};
extern const struct proto_type evt_publish_reply_type;

struct evt_subscribe_request {
    uint32_t channel;
    /* The client's number for the subscription. */
    uint32_t subscription;
    struct { const struct evt_filter *items; size_t count; } filters;
    /* As in openais: a filter for which an event has no pattern matches. */
    bool ignore_surplus_filters;
};
extern const struct proto_type evt_subscribe_request_type;

struct evt_filter {
    /* SaEvtEventFilterTypeT. */
    uint32_t type;
    struct proto_bytes pattern;
};
extern const struct proto_type evt_filter_type;

struct evt_unsubscribe_request {
    uint32_t subscription;
};
extern const struct proto_type evt_unsubscribe_request_type;

struct evt_clear_request {
    uint32_t channel;
    uint64_t event;
};
extern const struct proto_type evt_clear_request_type;

/* Flow control: the client has dispatched or dropped events, which reopens the window. */
struct evt_taken {
    struct { const struct evt_taken_priority *items; size_t count; } priorities;
    /* Subscriptions whose loss notice was dispatched. */
    struct { const uint32_t *items; size_t count; } losses;
    /* Retained events that were dropped because their subscription ended before they were dispatched. */
    struct { const struct evt_undelivered *items; size_t count; } undelivered;
};
extern const struct proto_type evt_taken_type;

struct evt_undelivered {
    uint32_t channel;
    uint64_t event;
};
extern const struct proto_type evt_undelivered_type;

struct evt_taken_priority {
    uint32_t priority;
    uint32_t events;
    /* The total encoded size. */
    uint32_t bytes;
};
extern const struct proto_type evt_taken_priority_type;

/* Notice 1, to a subscriber. */
struct evt_delivery {
    uint32_t subscription;
    /* A PublishedEvent. */
    struct proto_bytes event;
};
extern const struct proto_type evt_delivery_type;

/* Notice 2, to a subscriber: events were dropped. */
struct evt_lost {
    uint32_t subscription;
    /* Nanoseconds since the last loss. A client that has read an earlier notice since then can ignore this one. */
    int64_t age;
};
extern const struct proto_type evt_lost_type;

struct evt_published_event {
    uint64_t id;
    int64_t time;
    struct { const struct proto_bytes *items; size_t count; } patterns;
    uint32_t priority;
    int64_t retention;
    struct proto_bytes publisher;
    struct proto_bytes data;
};
extern const struct proto_type evt_published_event_type;

/* A synchronization record. One field is set. */
struct evt_state_record {
    struct { const struct evt_issued_record *items; size_t count; } issued;
    struct { const struct evt_channel_record *items; size_t count; } channels;
    struct { const struct evt_retained_record *items; size_t count; } retained;
};
extern const struct proto_type evt_state_record_type;

/* The ids that one engine run has issued to events and channels. */
struct evt_issued_record {
    /* The upper half of the ids. */
    uint32_t prefix;
    /* The highest lower half. */
    uint32_t last;
};
extern const struct proto_type evt_issued_record_type;

struct evt_channel_record {
    /* The channel's own id and those of channels merged into it. */
    struct { const uint64_t *items; size_t count; } ids;
    struct proto_bytes name;
    bool unlinked;
    struct { const struct evt_open_record *items; size_t count; } opens;
};
extern const struct proto_type evt_channel_record_type;

struct evt_open_record {
    struct proto_bytes owner;
    uint32_t channel;
    uint32_t flags;
};
extern const struct proto_type evt_open_record_type;

struct evt_retained_record {
    /* The channel's id. */
    uint64_t channel;
    /* A PublishedEvent. */
    struct proto_bytes event;
};
extern const struct proto_type evt_retained_record_type;

#endif
