/* Generated from plugins/msg/operations.ts by spec-tests/ais/c-messages.ts. Do not edit. */
#ifndef MSG_OPERATIONS_H
#define MSG_OPERATIONS_H

#include "../library.h"
#include "msg.h"

static const struct operation MSG_OPEN = {0, &msg_open_request_type, NULL};
static const struct operation MSG_CLOSE = {1, &msg_queue_request_type, NULL};
static const struct operation MSG_UNLINK = {2, &msg_name_request_type, NULL};
static const struct operation MSG_SEND = {3, &msg_send_request_type, NULL};
static const struct operation MSG_TAKE = {4, &msg_take_request_type, &msg_take_reply_type};
static const struct operation MSG_GIVE_BACK = {5, &msg_give_back_request_type, NULL};
static const struct operation MSG_SEND_RECEIVE = {6, &msg_send_receive_request_type, &msg_answer_type};
static const struct operation MSG_GIVE_UP = {7, &msg_give_up_request_type, NULL};
static const struct operation MSG_REPLY = {8, &msg_reply_request_type, NULL};
static const struct operation MSG_GROUP_CREATE = {9, &msg_group_request_type, NULL};
static const struct operation MSG_GROUP_INSERT = {10, &msg_member_request_type, NULL};
static const struct operation MSG_GROUP_REMOVE = {11, &msg_member_request_type, NULL};
static const struct operation MSG_GROUP_DELETE = {12, &msg_name_request_type, NULL};
static const struct operation MSG_CLOSED_NOW = {13, NULL, NULL};
static const struct operation MSG_WAIT = {14, &msg_wait_request_type, &msg_wait_reply_type};
static const struct operation MSG_UNWAIT = {15, &msg_wait_request_type, NULL};
static const struct operation MSG_STATUS = {16, &msg_name_request_type, &msg_status_type};
static const struct operation MSG_TRACK = {17, &msg_track_request_type, &msg_group_view_type};
static const struct operation MSG_TRACK_STOP = {18, &msg_name_request_type, NULL};
static const struct operation MSG_RETENTION_SET = {19, &msg_retention_request_type, NULL};
static const struct operation MSG_DELIVER = {20, &msg_deliver_request_type, &msg_wait_reply_type};
static const struct operation MSG_GOT = {21, &msg_got_request_type, NULL};

enum {
    MSG_RECEIVED = 1,
    MSG_GROUP_CHANGED = 2,
    MSG_LOST = 3,
};

#endif
