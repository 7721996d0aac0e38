/* Internal declarations of libSaMsg. docs/programming/msg.md describes the behaviour. */
#ifndef AIS_MSG_H
#define AIS_MSG_H

#include "../arguments.h"
#include "../library.h"
#include "../messages/msg_operations.h"
#include "saMsg.h"

extern const struct library MSG;
extern const struct kind QUEUE;

struct msg {
    struct session session;
    SaMsgCallbacksT callbacks;
    /* The tracked groups. */
    struct tracked *tracked;
};

struct queue {
    struct object object;
    /* A thread is closing the queue, so all other calls fail. */
    bool closing;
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

/* Returns ERR_BAD_HANDLE for an invalid handle, or while the queue is being closed. */
SaAisErrorT queue_enter(SaMsgQueueHandleT handle, struct queue **queue);

/* Gives unreceived messages back to an entered queue, closes it, and leaves it. */
SaAisErrorT queue_close(struct queue *queue);

/* Like queue_close, but makes no call if there are no such messages: the service notices the end of the session. */
SaAisErrorT queue_release(struct queue *queue);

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

/* Gives back all unreceived messages, and waits until the service has acknowledged everything. */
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

void group_changed(struct msg *msg, const struct msg_group_changed *change);
void group_forget_all(struct msg *msg);

enum { PRIORITIES = SA_MSG_MESSAGE_LOWEST_PRIORITY + 1 };

#define MAX_MESSAGE (512 * 1024)

/* The largest size that the service knows. */
#define MAX_SERVICE_SIZE ((UINT64_C(1) << 53) - 1)

#endif
