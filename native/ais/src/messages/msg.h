/* Generated from plugins/msg/messages.proto by "chorale proto --c". Do not edit. */
#ifndef MSG_MESSAGES_H
#define MSG_MESSAGES_H

#include "proto.h"

/* A message as passed by its sender. */
struct msg_content {
    uint32_t type;
    uint32_t version;
    uint32_t priority;
    struct proto_bytes sender_name;
    struct proto_bytes data;
};
extern const struct proto_type msg_content_type;

/* A queued message, identified by owner and call. */
struct msg_message_record {
    const struct msg_content *content;
    /* The client that sent it. */
    struct proto_bytes owner;
    /* The position in the total order. Two partitions may assign different ones. */
    uint64_t sequence;
    /* When it was sent, in nanoseconds since 1970. */
    int64_t time;
    /* Identifies the request to reply to; 0 if the sender expects no reply. */
    uint64_t sender_id;
    /* The number of the owner's call that sent it. */
    uint32_t call;
    /* A previous reader may have received it. */
    bool redelivered;
};
extern const struct proto_type msg_message_record_type;

struct msg_attributes {
    /* SaMsgQueueCreationFlagsT. */
    uint32_t flags;
    /* Bytes, by priority. */
    struct { const uint64_t *items; size_t count; } size;
    int64_t retention;
};
extern const struct proto_type msg_attributes_type;

struct msg_open_request {
    /* The client's number for the new handle. */
    uint32_t queue;
    struct proto_bytes name;
    /* If absent, the queue must exist. */
    const struct msg_attributes *create;
    /* SaMsgQueueOpenFlagsT. */
    uint32_t flags;
};
extern const struct proto_type msg_open_request_type;

struct msg_queue_request {
    uint32_t queue;
};
extern const struct proto_type msg_queue_request_type;

struct msg_retention_request {
    uint32_t queue;
    int64_t retention;
};
extern const struct proto_type msg_retention_request_type;

struct msg_name_request {
    struct proto_bytes name;
};
extern const struct proto_type msg_name_request_type;

struct msg_send_request {
    struct proto_bytes destination;
    const struct msg_content *content;
};
extern const struct proto_type msg_send_request_type;

struct msg_take_request {
    uint32_t queue;
    /* The size of the caller's buffer in bytes; unlimited if absent. */
    bool has_capacity;
    uint32_t capacity;
    /* The caller will confirm that its program received the message. The queue retains it until then. */
    bool confirms;
};
extern const struct proto_type msg_take_request_type;

/* If neither message nor needed is set, the queue is empty. */
struct msg_take_reply {
    const struct msg_message_record *message;
    /* The message stays queued: it needs a buffer of this many bytes. */
    bool has_needed;
    uint32_t needed;
    /* The queue retains the message until it is confirmed. */
    bool kept;
};
extern const struct proto_type msg_take_reply_type;

/* The outcome of a taken message. One of message, read and held is set. */
struct msg_give_back_request {
    uint32_t queue;
    /* The message never reached the reader. */
    const struct msg_message_record *message;
    /* The reader received the message. An older node refuses such a request, but retains no messages either. */
    const struct msg_message_id *read;
    /* The message waits in the reader's library, because the call that it was taken for had ended. */
    const struct msg_message_id *held;
};
extern const struct proto_type msg_give_back_request_type;

struct msg_message_id {
    struct proto_bytes owner;
    uint32_t call;
};
extern const struct proto_type msg_message_id_type;

struct msg_send_receive_request {
    struct proto_bytes destination;
    const struct msg_content *content;
    /* The client's number for the request. */
    uint32_t request;
    bool has_capacity;
    uint32_t capacity;
};
extern const struct proto_type msg_send_receive_request_type;

struct msg_answer {
    const struct msg_content *content;
    int64_t time;
    /* The size of the reply, if it exceeds the caller's buffer. */
    bool has_needed;
    uint32_t needed;
};
extern const struct proto_type msg_answer_type;

struct msg_give_up_request {
    uint32_t request;
};
extern const struct proto_type msg_give_up_request_type;

struct msg_reply_request {
    uint64_t sender_id;
    const struct msg_content *content;
};
extern const struct proto_type msg_reply_request_type;

struct msg_group_request {
    struct proto_bytes name;
    /* SaMsgQueueGroupPolicyT. */
    uint32_t policy;
};
extern const struct proto_type msg_group_request_type;

struct msg_member_request {
    struct proto_bytes name;
    struct proto_bytes queue;
};
extern const struct proto_type msg_member_request_type;

struct msg_wait_request {
    uint32_t queue;
    /* The client's number for this wait. */
    uint32_t wait;
    /* Reply at once, without waiting. */
    bool poll;
    /* The reply should carry the message, if the service can dequeue it for the client. */
    bool takes;
    /* As in TakeRequest. */
    bool has_capacity;
    uint32_t capacity;
};
extern const struct proto_type msg_wait_request_type;

struct msg_wait_reply {
    bool ready;
    /* If absent, the client must take the message. */
    const struct msg_take_reply *taken;
};
extern const struct proto_type msg_wait_reply_type;

/* A node dequeues a message on behalf of a waiting client. */
struct msg_deliver_request {
    uint32_t queue;
    bool has_capacity;
    uint32_t capacity;
    /* Confirmations of earlier messages. */
    struct { const struct msg_message_id *items; size_t count; } read;
};
extern const struct proto_type msg_deliver_request_type;

/* To the reader's node: the program has received a message. */
struct msg_got_request {
    uint32_t queue;
    const struct msg_message_id *read;
};
extern const struct proto_type msg_got_request_type;

struct msg_status {
    const struct msg_attributes *attributes;
    int64_t close_time;
    struct { const struct msg_usage *items; size_t count; } usage;
};
extern const struct proto_type msg_status_type;

struct msg_usage {
    uint64_t used;
    uint32_t messages;
};
extern const struct proto_type msg_usage_type;

struct msg_track_request {
    struct proto_bytes name;
    bool changes;
};
extern const struct proto_type msg_track_request_type;

struct msg_group_view {
    uint32_t policy;
    struct { const struct proto_bytes *items; size_t count; } members;
};
extern const struct proto_type msg_group_view_type;

/* Notice 1, to a reader with RECEIVE_CALLBACK: a message is available. */
struct msg_received {
    uint32_t queue;
};
extern const struct proto_type msg_received_type;

/* Notice 2, to the trackers of a group. */
struct msg_group_changed {
    struct proto_bytes name;
    uint32_t policy;
    struct { const struct msg_change *items; size_t count; } changes;
    /* The group was deleted. */
    bool deleted;
};
extern const struct proto_type msg_group_changed_type;

struct msg_change {
    struct proto_bytes queue;
    /* SaMsgQueueGroupChangesT. */
    uint32_t change;
};
extern const struct proto_type msg_change_type;

/* Notice 3, to the owner that lost its queue to another in a partition merge. */
struct msg_lost {
    uint32_t queue;
};
extern const struct proto_type msg_lost_type;

/* A synchronization record. One field is set. */
struct msg_record {
    const struct msg_queue_record *queue;
    /* Belongs to the preceding queue record. */
    const struct msg_message_record *message;
    const struct msg_group_record *group;
    const struct msg_pending_record *request;
    bool has_stamps;
    uint64_t stamps;
    /* Belongs to the preceding queue record. */
    const struct msg_taken_record *taken;
};
extern const struct proto_type msg_record_type;

/* A message that the queue's owner has taken but not confirmed. */
struct msg_taken_record {
    const struct msg_message_record *message;
    /* A reader in another partition also has the message. */
    bool read;
    /* The message waits in the owner's library and has not reached the program. */
    bool held;
};
extern const struct proto_type msg_taken_record_type;

struct msg_queue_record {
    struct proto_bytes id;
    struct proto_bytes name;
    const struct msg_attributes *attributes;
    bool unlinked;
    /* Empty if the queue is closed. */
    struct proto_bytes owner;
    uint32_t handle;
    int64_t close_time;
    uint64_t stamp;
    struct { const struct msg_mark *items; size_t count; } consumed;
    const struct msg_doubt *doubt;
    /* Messages taken by readers that were lost with their nodes. Only their partition knows whether they were received. */
    struct { const struct msg_message_id *items; size_t count; } away;
};
extern const struct proto_type msg_queue_record_type;

/* A reader was lost with its node. In another partition it may continue to read the messages that were queued then. */
struct msg_doubt {
    struct proto_bytes owner;
    /* The sequence of the last such message. */
    uint64_t until;
};
extern const struct proto_type msg_doubt_type;

/* Messages of this sender and priority up to this one were taken off the queue. */
struct msg_mark {
    struct proto_bytes owner;
    uint32_t priority;
    uint64_t sequence;
    /* The call number of that message. */
    uint32_t call;
};
extern const struct proto_type msg_mark_type;

struct msg_group_record {
    struct proto_bytes name;
    uint32_t policy;
    struct { const struct proto_bytes *items; size_t count; } members;
    uint32_t cursor;
};
extern const struct proto_type msg_group_record_type;

/* A sender that waits for a reply. */
struct msg_pending_record {
    uint64_t sender_id;
    struct proto_bytes owner;
    uint32_t call;
    uint32_t request;
    bool has_capacity;
    uint32_t capacity;
};
extern const struct proto_type msg_pending_record_type;

#endif
