/* The local list of messages that were taken from a queue but not yet returned to the program. */
#include <stdlib.h>
#include <string.h>

#include "msg.h"

struct kept {
    struct kept *next;
    /* The service keeps the message until its receipt is confirmed. */
    bool confirms;
    /* It came from a service that knows MSG_GOT. */
    bool delivered;
    /* The service has been notified that the program has not received it. */
    bool held;
    struct msg_message_record record;
    struct msg_content content;
    void *data;
    /* The sender's name, followed by the message's owner. */
    uint8_t names[];
};

bool queue_holds(const struct queue *queue) {
    return !queue->closing && (queue->takes > 0 || queue->kept != NULL);
}

void queue_freed(struct object *object) {
    for (struct kept *next, *kept = ((struct queue *)object)->kept; kept != NULL; kept = next) {
        next = kept->next;
        free(kept->data);
        free(kept);
    }
}

static struct kept *copy_record(const struct msg_message_record *record, bool confirms) {
    const struct msg_content *content = record->content;
    if (content == NULL) return NULL;
    size_t name = content->sender_name.length;
    struct kept *kept = calloc(1, sizeof *kept + name + record->owner.length);
    void *data = kept == NULL ? NULL : bytes_copy(content->data);
    if (data == NULL) {
        free(kept);
        return NULL;
    }
    kept->confirms = confirms;
    kept->record = *record;
    kept->record.content = &kept->content;
    kept->content = *content;
    kept->data = data;
    kept->content.data.data = data;
    if (name > 0) memcpy(kept->names, content->sender_name.data, name);
    if (record->owner.length > 0) memcpy(kept->names + name, record->owner.data, record->owner.length);
    kept->content.sender_name.data = kept->names;
    kept->record.owner.data = kept->names + name;
    return kept;
}

static void hold(struct queue *queue, struct kept *kept) {
    if (kept->confirms && !kept->held) {
        const struct msg_message_id id = {kept->record.owner, kept->record.call};
        const struct msg_give_back_request request = {.queue = queue->object.number, .held = &id};
        session_call_background(queue->object.session, &MSG_GIVE_BACK, &request);
    }
    kept->held = true;
}

bool queue_keep(struct queue *queue, const struct msg_message_record *record, bool confirms, bool delivered) {
    struct kept *kept = copy_record(record, confirms);
    if (kept == NULL) {
        /* Out of memory: return the message to the queue. */
        const struct msg_give_back_request request = {.queue = queue->object.number, .message = record};
        session_call_background(queue->object.session, &MSG_GIVE_BACK, &request);
        return false;
    }
    kept->delivered = delivered;
    struct kept **end = &queue->kept;
    while (*end != NULL) end = &(*end)->next;
    *end = kept;
    /* The call that it was taken for has ended. */
    if (++queue->kept_count > queue->getters_count) hold(queue, kept);
    return true;
}

/* Confirms that the program has received the message. */
static void confirm(struct queue *queue, const struct kept *kept) {
    struct session *session = queue->object.session;
    const struct msg_message_id id = {kept->record.owner, kept->record.call};
    const struct msg_got_request got = {.queue = queue->object.number, .read = &id};
    /* A message reported as held needs an acknowledged call, so that the report is revoked before the queue is closed. */
    if (kept->delivered && !kept->held && session_send(session, &MSG_GOT, &got)) return;
    const struct msg_give_back_request request = {.queue = queue->object.number, .read = &id};
    session_call_background(session, &MSG_GIVE_BACK, &request);
}

SaAisErrorT queue_give(struct queue *queue, SaMsgMessageT *message, SaTimeT *sendTime, SaMsgSenderIdT *senderId) {
    struct kept *kept = queue->kept;
    if (!message_fits(message, kept->content.data.length)) {
        hold(queue, kept);
        return SA_AIS_ERR_NO_SPACE;
    }
    queue->kept = kept->next;
    queue->kept_count--;
    message_give(message, &kept->content, kept->data);
    if (sendTime != NULL) *sendTime = kept->record.time;
    *senderId = kept->record.sender_id;
    if (kept->confirms) confirm(queue, kept);
    free(kept);
    return SA_AIS_OK;
}

static bool takes_nothing(void *about) {
    const struct queue *queue = about;
    return queue->takes == 0 || queue->object.handle == 0;
}

static bool is_acknowledged(void *about) { return ((struct session *)about)->background == 0; }

SaAisErrorT queue_settle(struct queue *queue) {
    return session_wait(queue->object.session, takes_nothing, queue, WIRE_NEVER);
}

SaAisErrorT queue_give_back(struct queue *queue) {
    struct session *session = queue->object.session;
    while (queue->kept != NULL) {
        struct kept *kept = queue->kept;
        queue->kept = kept->next;
        queue->kept_count--;
        const struct msg_give_back_request request = {.queue = queue->object.number, .message = &kept->record};
        session_call_background(session, &MSG_GIVE_BACK, &request);
        free(kept->data);
        free(kept);
    }
    /* Reports after the close would be too late: received messages would be redelivered, and unreceived ones lost. */
    return session_wait(session, is_acknowledged, session, WIRE_NEVER);
}
