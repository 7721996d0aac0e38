/* Internal declarations of libSaLck. */
#pragma once

#include "arguments.h"
#include "messages/lck_operations.h"
#include "saLck.h"

/* openais programs unlock refused requests, so this many of their ids stay valid. */
enum { REFUSED_KEPT = 64 };

/* Nanoseconds on WIRE_MONOTONIC. */
struct lease {
    int64_t until;
    int64_t grace;
    /* This process has seen that the lease has run out, and when. */
    bool is_in_grace;
    int64_t grace_from;
    /* The grace period has ended too, and the program has not been told yet. */
    bool has_expired;
    /* The node requires quorum, so a former holder may not write. */
    bool guards_writes;
};

struct lck {
    struct session session;
    SaLckCallbacksT callbacks;
    SaLckLockIdT refused[REFUSED_KEPT];
    size_t refused_count;
    /* The number of locks with `is_held`. */
    size_t held_count;
    struct lease lease;
};

/* A lock or a request for one. Its handle is the program's lock id, and its parent the resource. */
struct lock {
    struct object object;
    /* The request was refused, and the service no longer knows it. */
    bool is_refused;
    /* The program has been given the grant. */
    bool is_held;
};

extern const struct library LCK;
extern const struct kind RESOURCE;
extern const struct kind LOCK;

/* Handle the service's notices: a request is waiting for a lock, and a lock was revoked in a partition merge. */
void lck_waiter(struct session *session, const void *message);
void lck_stripped(struct session *session, const void *message);

/* A program that initializes again has given up its lost locks, even if it never finalizes their handle. */
void lck_initialized(uint64_t origin);

/* The time that the service needs to express a lease on this process's clock, in milliseconds. */
double lease_clock(void);
void lease_created(struct session *session);
void lease_renewed(struct session *session, const void *message);
void lease_ran_out(struct session *session);
enum readiness lease_readiness(struct session *session);
SaAisErrorT lease_dispatching(struct session *session, SaDispatchFlagsT flags);
/* With the lock: if the lease has run out, waits until it is renewed. It has the errors of session_wait. */
SaAisErrorT lease_await(struct session *session, int64_t deadline);
