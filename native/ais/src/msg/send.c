/* Messages that are sent, requests that wait for a reply, and replies. */
#include "msg.h"

/* How a send or a reply ends: it waits until `timeout`, or is asynchronous, with a callback if `ack_flags` ask for one. */
struct completion {
    SaTimeT timeout;
    bool is_async;
    SaInvocationT invocation;
    SaMsgAckFlagsT ack_flags;
};

static void delivered_run(struct callback *callback) {
    struct msg *msg = (struct msg *)callback->session;
    msg->callbacks.saMsgMessageDeliveredCallback(callback->invocation, callback->error);
}

static SaAisErrorT transmit(SaMsgHandleT handle, const struct operation *operation, const void *request,
                            struct completion how) {
    ENTER(struct msg *msg, session_enter(&MSG, handle));
    if (!how.is_async) return session_call(&msg->session, operation, request, lenient_timeout(how.timeout), NULL, NULL);
    bool wants_ack = (how.ack_flags & SA_MSG_MESSAGE_DELIVERED_ACK) != 0;
    if (wants_ack && msg->callbacks.saMsgMessageDeliveredCallback == NULL) return SA_AIS_ERR_INIT;
    struct callback delivered = {.run = wants_ack ? delivered_run : NULL, .invocation = how.invocation};
    return session_start(&msg->session, operation, request, callback_copy(&msg->session, &delivered, sizeof delivered));
}

static SaAisErrorT check_flags(SaMsgAckFlagsT ackFlags) {
    if (AIS_OPENAIS) return SA_AIS_OK;
    return (ackFlags & ~(SaUint32T)SA_MSG_MESSAGE_DELIVERED_ACK) == 0 ? SA_AIS_OK : SA_AIS_ERR_BAD_FLAGS;
}

static SaAisErrorT send_message(SaMsgHandleT handle, const SaNameT *destination, const SaMsgMessageT *message,
                                struct completion how) {
    struct msg_content content;
    struct msg_send_request request = {.content = &content};
    TRY(check_flags(how.ack_flags));
    TRY(name_bytes(destination, &request.destination));
    TRY(message_content(message, &content));
    return transmit(handle, &MSG_SEND, &request, how);
}

SaAisErrorT saMsgMessageSend(SaMsgHandleT msgHandle, const SaNameT *destination, const SaMsgMessageT *message,
                             SaTimeT timeout) {
    return send_message(msgHandle, destination, message, (struct completion){.timeout = timeout});
}

SaAisErrorT saMsgMessageSendAsync(SaMsgHandleT msgHandle, SaInvocationT invocation, const SaNameT *destination,
                                  const SaMsgMessageT *message, SaMsgAckFlagsT ackFlags) {
    return send_message(msgHandle, destination, message, (struct completion){.is_async = true, invocation, ackFlags});
}

/* ---- Requests and replies ---- */

/* The destination of a reply. */
struct answer {
    SaMsgMessageT *message;
    SaTimeT *time;
};

static SaAisErrorT reply_arrived(void *about, const void *reply) {
    const struct msg_answer *came = reply;
    struct answer *answer = about;
    if (came->has_needed) {
        answer->message->size = came->needed;
        return SA_AIS_ERR_NO_SPACE;
    }
    if (came->content == NULL) return SA_AIS_ERR_LIBRARY;
    if (!message_fits(answer->message, came->content->data.length)) return SA_AIS_ERR_NO_SPACE;
    void *data = answer->message->data == NULL ? bytes_copy(came->content->data) : NULL;
    if (answer->message->data == NULL && data == NULL) return SA_AIS_ERR_NO_MEMORY;
    message_give(answer->message, came->content, data);
    if (answer->time != NULL) *answer->time = came->time;
    return SA_AIS_OK;
}

/* Reserves the number of a request while its sender waits. */
static const struct kind REQUEST = {.size = sizeof(struct object)};

SaAisErrorT saMsgMessageSendReceive(SaMsgHandleT msgHandle, const SaNameT *destination,
                                    const SaMsgMessageT *sendMessage, SaMsgMessageT *receiveMessage,
                                    SaTimeT *replySendTime, SaTimeT timeout) {
    struct msg_content content;
    struct msg_send_receive_request request = {.content = &content};
    if (receiveMessage == NULL) return SA_AIS_ERR_INVALID_PARAM;
    TRY(name_bytes(destination, &request.destination));
    TRY(message_content(sendMessage, &content));
    ENTER(struct session *session, session_enter(&MSG, msgHandle));
    const struct object *pending = object_create(session, &REQUEST);
    if (pending == NULL) return SA_AIS_ERR_NO_MEMORY;
    SaUint64T reservation = pending->handle;
    request.request = pending->number;
    request.has_capacity = message_capacity(receiveMessage, &request.capacity);
    struct answer answer = {receiveMessage, replySendTime};
    SaAisErrorT error = session_call(session, &MSG_SEND_RECEIVE, &request, timeout, reply_arrived, &answer);
    object_close_handle(session, &REQUEST, reservation);
    if (error == SA_AIS_ERR_TIMEOUT && timeout > 0) {
        /* A late replier then learns that nobody is waiting. */
        session_call_background(session, &MSG_GIVE_UP, &(struct msg_give_up_request){request.request});
    }
    return error;
}

static SaAisErrorT send_reply(SaMsgHandleT handle, const SaMsgMessageT *message, const SaMsgSenderIdT *senderId,
                              struct completion how) {
    struct msg_content content;
    TRY(check_flags(how.ack_flags));
    if (senderId == NULL || *senderId == 0) return SA_AIS_ERR_INVALID_PARAM;
    TRY(message_content(message, &content));
    return transmit(handle, &MSG_REPLY, &(struct msg_reply_request){*senderId, &content}, how);
}

SaAisErrorT saMsgMessageReply(SaMsgHandleT msgHandle, const SaMsgMessageT *replyMessage, const SaMsgSenderIdT *senderId,
                              SaTimeT timeout) {
    return send_reply(msgHandle, replyMessage, senderId, (struct completion){.timeout = timeout});
}

SaAisErrorT saMsgMessageReplyAsync(SaMsgHandleT msgHandle, SaInvocationT invocation, const SaMsgMessageT *replyMessage,
                                   const SaMsgSenderIdT *senderId, SaMsgAckFlagsT ackFlags) {
    return send_reply(msgHandle, replyMessage, senderId, (struct completion){.is_async = true, invocation, ackFlags});
}
