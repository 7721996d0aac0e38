/* Converts messages between the API's and the service's representation. */
#include <stdlib.h>
#include <string.h>

#include "msg.h"

SaAisErrorT message_content(const SaMsgMessageT *message, struct msg_content *content) {
    *content = (struct msg_content){0};
    if (message == NULL || message->priority > SA_MSG_MESSAGE_LOWEST_PRIORITY ||
        (message->data == NULL && message->size > 0)) {
        return SA_AIS_ERR_INVALID_PARAM;
    }
    if (message->size > MAX_MESSAGE) return SA_AIS_ERR_TOO_BIG;
    content->type = message->type;
    content->version = message->version;
    content->priority = message->priority;
    content->data = (struct proto_bytes){message->data, message->size};
    return message->senderName == NULL ? SA_AIS_OK : name_bytes(message->senderName, &content->sender_name);
}

bool message_fits(SaMsgMessageT *message, size_t length) {
    if (message->data == NULL || length <= message->size) return true;
    message->size = length;
    return false;
}

bool message_capacity(const SaMsgMessageT *message, uint32_t *capacity) {
    *capacity = message->size > MAX_MESSAGE ? MAX_MESSAGE : message->size;
    return message->data != NULL;
}

void message_give(SaMsgMessageT *message, const struct msg_content *content, void *data) {
    message->type = content->type;
    message->version = content->version;
    message->priority = content->priority;
    message->size = content->data.length;
    if (message->senderName != NULL) name_copy(message->senderName, content->sender_name);
    if (message->data == NULL) {
        message->data = data;
        return;
    }
    if (content->data.length > 0) memcpy(message->data, content->data.data, content->data.length);
    free(data);
}

SaAisErrorT saMsgMessageDataFree(SaMsgHandleT msgHandle, void *data) {
    if (data == NULL) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct msg *msg, session_enter(&MSG, msgHandle));
    free(data);
    return SA_AIS_OK;
}
