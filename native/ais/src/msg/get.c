/*
 * saMsgMessageGet. Each call requests a message, which all nodes remove from the queue when there is one. Removed messages pass
 * through one local list per queue (kept.c), so a message whose call has timed out goes to the next call, in order. No more messages
 * are requested than calls are waiting.
 */
#include "msg.h"

/* A call in progress, on its thread's stack. */
struct getter {
    struct queue *queue;
    struct getter *next;
    bool is_cancelled;
    /* The outstanding request, if any, and the result of the last one. */
    struct asked *asked;
    SaAisErrorT error;
    bool is_ready;
    /* The service has left it to this call to take the message. */
    bool has_to_take;
    /* This call's message is in the local list. */
    bool is_coming;
    bool is_short;
    uint32_t needed;
};

struct asked {
    struct callback callback;
    SaMsgQueueHandleT queue;
    /* For MSG_WAIT: the number of the wait. */
    uint32_t wait;
    /* NULL once the call has ended. */
    struct getter *getter;
};

/* ---- Requests ---- */

static bool is_closed(const struct queue *queue) { return queue->closing || queue->object.handle == 0; }

static bool is_over(const struct getter *getter) { return getter->is_cancelled || is_closed(getter->queue); }

static void asked_freed(struct callback *callback) {
    struct getter *getter = ((struct asked *)callback)->getter;
    if (getter != NULL) getter->asked = NULL;
}

/* Adds a taken message to the local list. Returns the queue, or NULL if it is closed. */
static struct queue *taken(struct asked *asked, const struct msg_take_reply *reply, bool delivered) {
    struct session *session = asked->callback.session;
    struct getter *getter = asked->getter;
    struct queue *queue = object_find(session, &QUEUE, asked->queue);
    if (queue == NULL) return NULL;
    queue->takes--;
    bool is_kept = reply != NULL && reply->message != NULL && queue_keep(queue, reply->message, reply->kept, delivered);
    if (getter != NULL) {
        getter->is_coming = is_kept;
        if (is_kept) queue->coming++;
        getter->is_short = reply != NULL && reply->has_needed;
        if (getter->is_short) getter->needed = reply->needed;
    }
    session_wake(session);
    return queue;
}

static void wait_answered(struct callback *callback, const void *message) {
    const struct msg_wait_reply *reply = message;
    struct asked *asked = (struct asked *)callback;
    struct getter *getter = asked->getter;
    bool is_ready = reply != NULL && reply->ready;
    bool has_to_take = is_ready && reply->taken == NULL;
    struct queue *queue = taken(asked, is_ready ? reply->taken : NULL, true);
    if (getter != NULL) {
        getter->error = callback->error;
        getter->is_ready = is_ready;
        getter->has_to_take = has_to_take;
    } else if (queue != NULL && has_to_take) {
        /* The service offered a message before it learned that the call had stopped waiting. */
        const struct msg_wait_request request = {.queue = queue->object.number, .wait = asked->wait};
        session_call_background(callback->session, &MSG_UNWAIT, &request);
    }
}

static void take_answered(struct callback *callback, const void *reply) {
    struct asked *asked = (struct asked *)callback;
    taken(asked, reply, false);
    if (asked->getter != NULL) asked->getter->error = callback->error;
}

static SaAisErrorT ask_now(struct getter *getter, const struct operation *operation, const void *request, uint32_t wait) {
    struct object *queue = &getter->queue->object;
    struct asked asked = {{.freed = asked_freed, .is_awaited = true}, queue->handle, wait, getter};
    asked.callback.answered = operation == &MSG_WAIT ? wait_answered : take_answered;
    getter->asked = callback_copy(queue->session, &asked, sizeof asked);
    getter->error = SA_AIS_OK;
    getter->is_ready = getter->has_to_take = getter->is_short = false;
    return session_start(queue->session, operation, request, getter->asked);
}

/* Requests a message, retrying while there is no room to send. */
static SaAisErrorT ask(struct getter *getter, const struct operation *operation, const void *request, uint32_t wait,
                       int64_t deadline) {
    struct queue *queue = getter->queue;
    /* Closing the queue waits for outstanding requests, including those not yet sent. */
    queue->takes++;
    SaAisErrorT error;
    do {
        error = ask_now(getter, operation, request, wait);
        int64_t now = wire_now(WIRE_MONOTONIC);
        if (error != SA_AIS_ERR_TRY_AGAIN || now >= deadline || is_over(getter)) break;
        error = session_sleep(queue->object.session, now + SA_TIME_ONE_MILLISECOND);
    } while (error == SA_AIS_ERR_TIMEOUT);
    if (error == SA_AIS_OK) return SA_AIS_OK;
    queue->takes--;
    session_wake(queue->object.session);
    return error;
}

/* Detaches the call from its outstanding request. Returns false if there is none. */
static bool abandon(struct getter *getter) {
    if (getter->asked == NULL) return false;
    getter->asked->getter = NULL;
    getter->asked = NULL;
    return true;
}

/* ---- The call ---- */

/* Whether the local list has a message that no call has claimed. */
static bool has_spare(const struct queue *queue) { return queue->kept_count > queue->coming; }

static bool has_news(void *about) {
    const struct getter *getter = about;
    return getter->asked == NULL || has_spare(getter->queue) || is_over(getter);
}

static bool may_ask(void *about) {
    const struct getter *getter = about;
    return getter->queue->takes < getter->queue->getters_count || has_spare(getter->queue) || is_over(getter);
}

/* Waits for the reply to the outstanding request. */
static SaAisErrorT await_answer(struct getter *getter, int64_t deadline) {
    SaAisErrorT error = session_wait(getter->queue->object.session, has_news, getter, deadline);
    if (getter->is_coming) getter->queue->coming--;
    getter->is_coming = false;
    return error;
}

static SaAisErrorT no_space(const struct getter *getter, SaMsgMessageT *message) {
    message->size = getter->needed;
    return SA_AIS_ERR_NO_SPACE;
}

/* Waits until a message is in the local list, or has to be taken. After SA_AIS_OK the caller checks again. */
static SaAisErrorT await_message(struct getter *getter, SaMsgMessageT *message, bool is_poll, int64_t deadline) {
    struct session *session = getter->queue->object.session;
    struct msg_wait_request request = {
        .queue = getter->queue->object.number,
        .wait = session_number(session),
        .poll = is_poll,
        .takes = true,
    };
    request.has_capacity = message_capacity(message, &request.capacity);
    TRY(ask(getter, &MSG_WAIT, &request, request.wait, deadline));
    SaAisErrorT error = await_answer(getter, deadline);
    if (abandon(getter)) {
        if (error == SA_AIS_OK || error == SA_AIS_ERR_TIMEOUT) session_call_background(session, &MSG_UNWAIT, &request);
        return error;
    }
    if (error != SA_AIS_OK) return error;
    if (getter->is_short) return no_space(getter, message);
    return getter->error == SA_AIS_OK && is_poll && !getter->is_ready ? SA_AIS_ERR_TIMEOUT : getter->error;
}

/* Takes a message from the queue into the local list. */
static SaAisErrorT take(struct getter *getter, SaMsgMessageT *message, int64_t deadline) {
    struct msg_take_request request = {.queue = getter->queue->object.number, .confirms = true};
    request.has_capacity = message_capacity(message, &request.capacity);
    TRY(ask(getter, &MSG_TAKE, &request, 0, deadline));
    SaAisErrorT error = await_answer(getter, deadline);
    if (abandon(getter) || error != SA_AIS_OK) return error;
    return getter->is_short ? no_space(getter, message) : getter->error;
}

static SaAisErrorT get(struct getter *getter, SaMsgMessageT *message, SaTimeT *sendTime, SaMsgSenderIdT *senderId,
                       SaTimeT timeout) {
    struct queue *queue = getter->queue;
    struct session *session = queue->object.session;
    bool is_poll = timeout == 0;
    int64_t deadline = is_poll ? WIRE_NEVER : deadline_of(timeout);
    /* A message that has waited here returns to the queue if the service has ended meanwhile. */
    if (has_spare(queue)) session_poll(session);
    TRY(session_state(session));
    for (SaAisErrorT error = SA_AIS_OK;;) {
        if (is_closed(queue)) return SA_AIS_ERR_BAD_HANDLE;
        if (queue->revoked) return SA_AIS_ERR_LIBRARY;
        if (queue->kept != NULL) return queue_give(queue, message, sendTime, senderId);
        if (error != SA_AIS_OK) return error;
        if (getter->is_cancelled) return SA_AIS_ERR_INTERRUPT;
        /* A message may be in flight for a call that has timed out; this call gets it. */
        if (!is_poll && !may_ask(getter)) error = session_wait(session, may_ask, getter, deadline);
        else error = await_message(getter, message, is_poll, deadline);
        if (error == SA_AIS_OK && getter->has_to_take && !is_closed(queue)) {
            getter->has_to_take = false;
            error = take(getter, message, deadline);
        }
    }
}

SaAisErrorT saMsgMessageGet(SaMsgQueueHandleT queueHandle, SaMsgMessageT *message, SaTimeT *sendTime,
                            SaMsgSenderIdT *senderId, SaTimeT timeout) {
    if (message == NULL || senderId == NULL || timeout < 0) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct queue *queue, queue_enter(queueHandle));
    struct getter getter = {.queue = queue, .next = queue->getters};
    queue->getters = &getter;
    queue->getters_count++;
    SaAisErrorT error = get(&getter, message, sendTime, senderId, timeout);
    struct getter **link = &queue->getters;
    while (*link != &getter) link = &(*link)->next;
    *link = getter.next;
    queue->getters_count--;
    if (has_spare(queue)) session_wake(queue->object.session);
    return error;
}

SaAisErrorT saMsgMessageCancel(SaMsgQueueHandleT queueHandle) {
    ENTER(struct queue *queue, queue_enter(queueHandle));
    for (struct getter *getter = queue->getters; getter != NULL; getter = getter->next) getter->is_cancelled = true;
    session_wake(queue->object.session);
    return queue->getters == NULL ? SA_AIS_ERR_NOT_EXIST : SA_AIS_OK;
}
