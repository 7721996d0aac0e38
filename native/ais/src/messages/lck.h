/* Generated from plugins/lck/messages.proto by "chorale proto --c". Do not edit. */
#ifndef LCK_MESSAGES_H
#define LCK_MESSAGES_H

#include "proto.h"

struct lck_open_request {
    /* The client's number for the new handle. */
    uint32_t resource;
    struct proto_bytes name;
    bool create;
    /* The client's process, for per-process rules such as deadlock detection. */
    struct proto_bytes process;
    /* The client's node adds it. Earlier releases neither send nor store it. */
    const struct lck_opener *opener;
};
extern const struct proto_type lck_open_request_type;

/* The program that opened a resource, for operators. */
struct lck_opener {
    uint32_t pid;
    struct proto_bytes program;
    /* The node id of the satellite that runs the program, or 0. */
    uint32_t satellite;
};
extern const struct proto_type lck_opener_type;

/* Appended to an encoded OpenRequest, it sets that field. */
struct lck_opener_field {
    const struct lck_opener *opener;
};
extern const struct proto_type lck_opener_field_type;

/* Used by close and purge. */
struct lck_resource_request {
    uint32_t resource;
};
extern const struct proto_type lck_resource_request_type;

struct lck_lock_request {
    uint32_t resource;
    /* The client's number for the lock. */
    uint32_t lock;
    /* SaLckLockModeT. */
    uint32_t mode;
    /* SaLckLockFlagsT. */
    uint32_t flags;
    uint64_t signal;
    /* The request also waits for its own process, and even if it closes a wait-for cycle. */
    bool patient;
};
extern const struct proto_type lck_lock_request_type;

/* Sent when the request has its final status, at once or after queueing. */
struct lck_lock_reply {
    /* SaLckLockStatusT. */
    uint32_t status;
};
extern const struct proto_type lck_lock_reply_type;

struct lck_unlock_request {
    uint32_t lock;
};
extern const struct proto_type lck_unlock_request_type;

/* Notice 1, to a holder: its lock blocks another request. */
struct lck_waiter {
    uint64_t signal;
    uint32_t lock;
    uint32_t held;
    uint32_t requested;
};
extern const struct proto_type lck_waiter_type;

/* Notice 2, to a holder whose lock was stripped in a partition merge. */
struct lck_stripped {
    uint32_t lock;
};
extern const struct proto_type lck_stripped_type;

/* One resource, as transferred during synchronization. */
struct lck_resource_record {
    struct proto_bytes name;
    struct { const struct lck_open_record *items; size_t count; } opens;
    /* In grant order. */
    struct { const struct lck_lock_record *items; size_t count; } granted;
    /* Oldest first. */
    struct { const struct lck_lock_record *items; size_t count; } queue;
};
extern const struct proto_type lck_resource_record_type;

struct lck_open_record {
    struct proto_bytes owner;
    uint32_t resource;
    struct proto_bytes process;
    const struct lck_opener *opener;
};
extern const struct proto_type lck_open_record_type;

struct lck_lock_record {
    struct proto_bytes owner;
    uint32_t resource;
    uint32_t lock;
    uint32_t mode;
    uint32_t flags;
    uint64_t signal;
    /* The call number of the pending request. */
    uint32_t call;
    /* The holder is gone. */
    bool orphan;
    struct proto_bytes process;
    bool patient;
};
extern const struct proto_type lck_lock_record_type;

#endif
