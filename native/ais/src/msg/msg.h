/* The Message library, as its files know each other. The rules are docs/programming/msg.md's. */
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
    /* Groups whose changes the program wants to see. */
    struct followed *followed;
};

struct queue {
    struct object object;
    /* Somebody closes it: all other calls are over. */
    bool closing;
    /* Calls of saMsgMessageGet that are under way. */
    struct getter *getters;
    size_t getters_count;
    /* How many messages are asked for, and those that came and that nobody has got yet, the first one first. */
    size_t takes;
    struct kept *kept;
    size_t kept_count;
    /* For how many of them a call is about to come. */
    size_t coming;
};

/* ERR_BAD_HANDLE, also while it is being closed. */
SaAisErrorT queue_enter(SaMsgQueueHandleT handle, struct queue **queue);

/* Closes a queue that was entered, after messages that nobody got have gone back to it, and leaves it. */
SaAisErrorT queue_close(struct queue *queue);

/* The same without the service, which learns it from the end of the session, if there are no such messages. */
SaAisErrorT queue_release(struct queue *queue);

/* Whether a message was taken off it that nobody has got, or may be just now. */
bool queue_holds(const struct queue *queue);

/*
 * A message was taken off it: `confirms` says that the service keeps it until it knows who has it, `delivered` that it came
 * with the answer to a call that waits. False: no memory, and it goes back.
 */
bool queue_keep(struct queue *queue, const struct msg_message_record *record, bool confirms, bool delivered);

/* The first one in line is the caller's from now on, if it fits into his buffer: ERR_NO_SPACE. */
SaAisErrorT queue_give(struct queue *queue, SaMsgMessageT *message, SaTimeT *sendTime, SaMsgSenderIdT *senderId);

/* Waits until nothing is being taken off it any more. */
SaAisErrorT queue_settle(struct queue *queue);

/* Gives back what nobody has got, and waits until the service knows everything. */
SaAisErrorT queue_give_back(struct queue *queue);

/* Frees what was kept. */
void queue_freed(struct object *object);

/* A message as the service has it. ERR_INVALID_PARAM, ERR_TOO_BIG. */
SaAisErrorT message_content(const SaMsgMessageT *message, struct msg_content *content);

/* Whether the program's buffer takes data of this length; if not, it learns how much is needed: ERR_NO_SPACE. */
bool message_fits(SaMsgMessageT *message, size_t length);

/* What a request says of the program's buffer: none takes whatever comes. */
bool message_capacity(const SaMsgMessageT *message, uint32_t *capacity);

/* Gives the program a message that fits. `data` is its own from then on if it has no buffer, and is freed otherwise. */
void message_give(SaMsgMessageT *message, const struct msg_content *content, void *data);

void group_changed(struct msg *msg, const struct msg_group_changed *change);
void group_forget_all(struct msg *msg);

enum { PRIORITIES = SA_MSG_MESSAGE_LOWEST_PRIORITY + 1 };

#define MESSAGE_MOST (512 * 1024)

/* The largest size that the service knows. */
#define SIZE_MOST ((UINT64_C(1) << 53) - 1)

#endif
