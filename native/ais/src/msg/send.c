/* Messages that are sent, requests that wait for a reply, and replies. */
#include "msg.h"

/* A message on its way to a queue or group, and the library handle that sends it. */
struct sending {
    struct msg *msg;
    struct msg_send_request request;
    struct msg_content content;
};

static SaAisErrorT begin(struct sending *sending, SaMsgHandleT handle, const SaNameT *destination,
                         const SaMsgMessageT *message) {
    SaAisErrorT error = name_bytes(destination, &sending->request.destination);
    if (error == SA_AIS_OK) error = message_content(message, &sending->content);
    sending->request.content = &sending->content;
    return error == SA_AIS_OK ? session_enter(&MSG, handle, &sending->msg) : error;
}

SaAisErrorT saMsgMessageSend(SaMsgHandleT msgHandle, const SaNameT *destination, const SaMsgMessageT *message,
                             SaTimeT timeout) {
    struct sending sending;
    SaAisErrorT error = begin(&sending, msgHandle, destination, message);
    if (error != SA_AIS_OK) return error;
    timeout = lenient_timeout(timeout);
    return session_leave(sending.msg,
                         session_call(&sending.msg->session, &MSG_SEND, &sending.request, timeout, NULL, NULL));
}

/* ---- Asynchronous sends ---- */

struct delivered_callback {
    struct callback callback;
    SaInvocationT invocation;
    SaAisErrorT error;
};

static void delivered_answered(struct callback *callback, SaAisErrorT error, const void *reply) {
    (void)reply;
    ((struct delivered_callback *)callback)->error = error;
}

static void delivered_run(struct callback *callback) {
    struct delivered_callback *delivered = (struct delivered_callback *)callback;
    struct msg *msg = (struct msg *)callback->session;
    msg->callbacks.saMsgMessageDeliveredCallback(delivered->invocation, delivered->error);
}

/* Starts the call, with a delivery callback if requested, and leaves the library handle. */
static SaAisErrorT start(struct msg *msg, const struct operation *operation, const void *request,
                         SaInvocationT invocation, SaMsgAckFlagsT ackFlags) {
    bool wants_ack = (ackFlags & SA_MSG_MESSAGE_DELIVERED_ACK) != 0;
    if (wants_ack && msg->callbacks.saMsgMessageDeliveredCallback == NULL) return session_leave(msg, SA_AIS_ERR_INIT);
    struct delivered_callback *delivered =
        callback_create(&msg->session, sizeof *delivered, wants_ack ? delivered_run : NULL);
    if (delivered != NULL) {
        delivered->callback.answered = delivered_answered;
        delivered->invocation = invocation;
    }
    return session_leave(msg, session_start(&msg->session, operation, request, delivered));
}

static SaAisErrorT check_flags(SaMsgAckFlagsT ackFlags) {
    if (AIS_OPENAIS) return SA_AIS_OK;
    return (ackFlags & ~(SaUint32T)SA_MSG_MESSAGE_DELIVERED_ACK) == 0 ? SA_AIS_OK : SA_AIS_ERR_BAD_FLAGS;
}

SaAisErrorT saMsgMessageSendAsync(SaMsgHandleT msgHandle, SaInvocationT invocation, const SaNameT *destination,
                                  const SaMsgMessageT *message, SaMsgAckFlagsT ackFlags) {
    struct sending sending;
    SaAisErrorT error = check_flags(ackFlags);
    if (error == SA_AIS_OK) error = begin(&sending, msgHandle, destination, message);
    if (error != SA_AIS_OK) return error;
    return start(sending.msg, &MSG_SEND, &sending.request, invocation, ackFlags);
}

/* ---- Requests and replies ---- */

/* The destination of a reply. */
struct answer {
    SaMsgMessageT *message;
    SaTimeT *time;
    SaAisErrorT error;
};

static void reply_arrived(void *about, const void *reply) {
    const struct msg_answer *came = reply;
    struct answer *answer = about;
    if (came->has_needed) {
        answer->message->size = came->needed;
        answer->error = SA_AIS_ERR_NO_SPACE;
        return;
    }
    if (came->content == NULL) {
        answer->error = SA_AIS_ERR_LIBRARY;
        return;
    }
    if (!message_fits(answer->message, came->content->data.length)) {
        answer->error = SA_AIS_ERR_NO_SPACE;
        return;
    }
    void *data = answer->message->data == NULL ? bytes_copy(came->content->data) : NULL;
    if (answer->message->data == NULL && data == NULL) {
        answer->error = SA_AIS_ERR_NO_MEMORY;
        return;
    }
    message_give(answer->message, came->content, data);
    if (answer->time != NULL) *answer->time = came->time;
}

SaAisErrorT saMsgMessageSendReceive(SaMsgHandleT msgHandle, const SaNameT *destination,
                                    const SaMsgMessageT *sendMessage, SaMsgMessageT *receiveMessage,
                                    SaTimeT *replySendTime, SaTimeT timeout) {
    struct sending sending;
    if (receiveMessage == NULL) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = begin(&sending, msgHandle, destination, sendMessage);
    if (error != SA_AIS_OK) return error;
    struct session *session = &sending.msg->session;
    struct msg_send_receive_request request = {
        .destination = sending.request.destination,
        .content = &sending.content,
        .request = session_number(session),
    };
    request.has_capacity = message_capacity(receiveMessage, &request.capacity);
    struct answer answer = {receiveMessage, replySendTime, SA_AIS_OK};
    error = session_call(session, &MSG_SEND_RECEIVE, &request, timeout, reply_arrived, &answer);
    if (error == SA_AIS_ERR_TIMEOUT && timeout > 0) {
        /* A late replier then learns that nobody is waiting. */
        session_call_background(session, &MSG_GIVE_UP, &(struct msg_give_up_request){request.request});
    }
    return session_leave(sending.msg, error == SA_AIS_OK ? answer.error : error);
}

struct replying {
    struct msg *msg;
    struct msg_reply_request request;
    struct msg_content content;
};

static SaAisErrorT begin_reply(struct replying *replying, SaMsgHandleT handle, const SaMsgMessageT *message,
                               const SaMsgSenderIdT *senderId) {
    if (senderId == NULL || *senderId == 0) return SA_AIS_ERR_INVALID_PARAM;
    replying->request = (struct msg_reply_request){*senderId, &replying->content};
    SaAisErrorT error = message_content(message, &replying->content);
    return error == SA_AIS_OK ? session_enter(&MSG, handle, &replying->msg) : error;
}

SaAisErrorT saMsgMessageReply(SaMsgHandleT msgHandle, const SaMsgMessageT *replyMessage, const SaMsgSenderIdT *senderId,
                              SaTimeT timeout) {
    struct replying replying;
    SaAisErrorT error = begin_reply(&replying, msgHandle, replyMessage, senderId);
    if (error != SA_AIS_OK) return error;
    timeout = lenient_timeout(timeout);
    return session_leave(replying.msg,
                         session_call(&replying.msg->session, &MSG_REPLY, &replying.request, timeout, NULL, NULL));
}

SaAisErrorT saMsgMessageReplyAsync(SaMsgHandleT msgHandle, SaInvocationT invocation, const SaMsgMessageT *replyMessage,
                                   const SaMsgSenderIdT *senderId, SaMsgAckFlagsT ackFlags) {
    struct replying replying;
    SaAisErrorT error = check_flags(ackFlags);
    if (error == SA_AIS_OK) error = begin_reply(&replying, msgHandle, replyMessage, senderId);
    if (error != SA_AIS_OK) return error;
    return start(replying.msg, &MSG_REPLY, &replying.request, invocation, ackFlags);
}
