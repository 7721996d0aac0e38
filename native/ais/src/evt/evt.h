/* Internal declarations of libSaEvt. */
#pragma once

#include "arguments.h"
#include "messages/evt_operations.h"
#include "saEvt.h"

/* Limits of events and subscriptions; see plugins/evt/protocol.ts. */
enum { MAX_PATTERNS = 64, MAX_PATTERN_BYTES = 4096, RESERVED_IDS = 1000 };

struct evt {
    struct session session;
    SaEvtCallbacksT callbacks;
    /* By priority: consumed events that have not been acknowledged to the service yet. */
    struct evt_taken_priority taken[SA_EVT_LOWEST_PRIORITY + 1];
};

/* The program never sees a subscription's handle, and identifies it by its own id. */
struct subscription {
    struct object object;
    SaEvtSubscriptionIdT id;
    /* The time when the program read its last loss notice, which covers all earlier losses. */
    int64_t loss_read_at;
};

/* An event that the program has allocated for publishing, or one that was delivered to it. */
struct event {
    struct object object;
    bool is_delivered;
    struct evt_published_event content;
    /* Holds the data that `content` points to. */
    struct proto_memory memory;
    SaNameT publisher;
};

extern const struct library EVT;
/* A channel is the parent of its subscriptions and events. */
extern const struct kind CHANNEL;
extern const struct kind SUBSCRIPTION;
extern const struct kind EVENT;

/* Handle the service's notices: a delivered event, and lost events. */
void evt_delivery(struct session *session, const void *message);
void evt_lost(struct session *session, const void *message);
