/* Internal declarations of libSaMsg. docs/reference/ais/msg.md describes the behaviour. */
#pragma once

#include "arguments.h"
#include "messages/msg_operations.h"
#include "saMsg.h"

extern const struct library MSG;
extern const struct kind QUEUE;

struct msg {
    struct session session;
    SaMsgCallbacksT callbacks;
};

struct queue {
    struct object object;
    /* A thread is closing the queue, so all other calls fail. */
    bool closing;
    /* The service stops. The messages in the local list return to the queue, so the program must not get them. */
    bool revoked;
    /* The saMsgMessageGet calls in progress. */
    struct getter *getters;
    size_t getters_count;
    /* The number of outstanding requests for messages, and the local list of messages not yet returned, oldest first. */
    size_t takes;
    struct kept *kept;
    size_t kept_count;
    /* The number of listed messages that a call has claimed. */
    size_t coming;
};

/* Returns NULL for an invalid handle, or while the queue is being closed. */
struct queue *queue_enter(SaMsgQueueHandleT handle);

/* Gives unreceived messages back and closes the queue. Finalize makes no call if there are none: the service notices the end of the session. */
SaAisErrorT queue_close(SaMsgQueueHandleT handle, bool is_finalizing);

/* Whether a message was taken, or is being taken, that the program has not received. */
bool queue_holds(const struct queue *queue);

/*
 * Adds a taken message to the local list. `confirms`: the service keeps it until its receipt is confirmed. `delivered`: it came with
 * the reply to a waiting call. If memory runs out, gives the message back and returns false.
 */
bool queue_keep(struct queue *queue, const struct msg_message_record *record, bool confirms, bool delivered);

/* Hands the first listed message to the caller, or returns ERR_NO_SPACE if the buffer is too small. */
SaAisErrorT queue_give(struct queue *queue, SaMsgMessageT *message, SaTimeT *sendTime, SaMsgSenderIdT *senderId);

/* Waits until no request for a message is outstanding. */
SaAisErrorT queue_settle(struct queue *queue);

/* After queue_settle: gives back all unreceived messages, and waits until the service has acknowledged everything. */
SaAisErrorT queue_give_back(struct queue *queue);

/* Frees the local list. */
void queue_freed(struct object *object);

/* Converts a message for the service. May return ERR_INVALID_PARAM or ERR_TOO_BIG. */
SaAisErrorT message_content(const SaMsgMessageT *message, struct msg_content *content);

/* Whether the program's buffer holds this much data. If not, sets the message's size to the required length. */
bool message_fits(SaMsgMessageT *message, size_t length);

/* Gets the capacity of the program's buffer. Returns false if there is no buffer, so that any size is accepted. */
bool message_capacity(const SaMsgMessageT *message, uint32_t *capacity);

/* Fills in the program's message. If it has no buffer the program takes ownership of `data`; otherwise `data` is freed. */
void message_give(SaMsgMessageT *message, const struct msg_content *content, void *data);

void group_changed(struct session *session, const void *message);

enum { PRIORITIES = SA_MSG_MESSAGE_LOWEST_PRIORITY + 1 };

#define MAX_MESSAGE (512 * 1024)
