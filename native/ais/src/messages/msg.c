/* Generated from plugins/msg/messages.proto by "chorale proto --c". Do not edit. */
#include "msg.h"

static const struct proto_field msg_content_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct msg_content, type), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct msg_content, version), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT32, false, offsetof(struct msg_content, priority), PROTO_ALWAYS, NULL},
    {4, PROTO_BYTES, false, offsetof(struct msg_content, sender_name), PROTO_ALWAYS, NULL},
    {5, PROTO_BYTES, false, offsetof(struct msg_content, data), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_content_type = {sizeof(struct msg_content), msg_content_fields, 5};

static const struct proto_field msg_message_record_fields[] = {
    {1, PROTO_MESSAGE, false, offsetof(struct msg_message_record, content), PROTO_ALWAYS, &msg_content_type},
    {2, PROTO_BYTES, false, offsetof(struct msg_message_record, owner), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT64, false, offsetof(struct msg_message_record, sequence), PROTO_ALWAYS, NULL},
    {4, PROTO_FIXED64, false, offsetof(struct msg_message_record, time), PROTO_ALWAYS, NULL},
    {5, PROTO_FIXED64, false, offsetof(struct msg_message_record, sender_id), PROTO_ALWAYS, NULL},
    {6, PROTO_UINT32, false, offsetof(struct msg_message_record, call), PROTO_ALWAYS, NULL},
    {7, PROTO_BOOL, false, offsetof(struct msg_message_record, redelivered), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_message_record_type = {sizeof(struct msg_message_record), msg_message_record_fields, 7};

static const struct proto_field msg_attributes_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct msg_attributes, flags), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT64, true, offsetof(struct msg_attributes, size), PROTO_ALWAYS, NULL},
    {3, PROTO_FIXED64, false, offsetof(struct msg_attributes, retention), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_attributes_type = {sizeof(struct msg_attributes), msg_attributes_fields, 3};

static const struct proto_field msg_open_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct msg_open_request, queue), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct msg_open_request, name), PROTO_ALWAYS, NULL},
    {3, PROTO_MESSAGE, false, offsetof(struct msg_open_request, create), PROTO_ALWAYS, &msg_attributes_type},
    {4, PROTO_UINT32, false, offsetof(struct msg_open_request, flags), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_open_request_type = {sizeof(struct msg_open_request), msg_open_request_fields, 4};

static const struct proto_field msg_queue_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct msg_queue_request, queue), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_queue_request_type = {sizeof(struct msg_queue_request), msg_queue_request_fields, 1};

static const struct proto_field msg_retention_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct msg_retention_request, queue), PROTO_ALWAYS, NULL},
    {2, PROTO_FIXED64, false, offsetof(struct msg_retention_request, retention), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_retention_request_type = {sizeof(struct msg_retention_request), msg_retention_request_fields, 2};

static const struct proto_field msg_name_request_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct msg_name_request, name), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_name_request_type = {sizeof(struct msg_name_request), msg_name_request_fields, 1};

static const struct proto_field msg_send_request_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct msg_send_request, destination), PROTO_ALWAYS, NULL},
    {2, PROTO_MESSAGE, false, offsetof(struct msg_send_request, content), PROTO_ALWAYS, &msg_content_type},
};
const struct proto_type msg_send_request_type = {sizeof(struct msg_send_request), msg_send_request_fields, 2};

static const struct proto_field msg_take_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct msg_take_request, queue), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct msg_take_request, capacity), offsetof(struct msg_take_request, has_capacity), NULL},
    {3, PROTO_BOOL, false, offsetof(struct msg_take_request, confirms), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_take_request_type = {sizeof(struct msg_take_request), msg_take_request_fields, 3};

static const struct proto_field msg_take_reply_fields[] = {
    {1, PROTO_MESSAGE, false, offsetof(struct msg_take_reply, message), PROTO_ALWAYS, &msg_message_record_type},
    {2, PROTO_UINT32, false, offsetof(struct msg_take_reply, needed), offsetof(struct msg_take_reply, has_needed), NULL},
    {3, PROTO_BOOL, false, offsetof(struct msg_take_reply, kept), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_take_reply_type = {sizeof(struct msg_take_reply), msg_take_reply_fields, 3};

static const struct proto_field msg_give_back_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct msg_give_back_request, queue), PROTO_ALWAYS, NULL},
    {2, PROTO_MESSAGE, false, offsetof(struct msg_give_back_request, message), PROTO_ALWAYS, &msg_message_record_type},
    {3, PROTO_MESSAGE, false, offsetof(struct msg_give_back_request, read), PROTO_ALWAYS, &msg_message_id_type},
    {4, PROTO_MESSAGE, false, offsetof(struct msg_give_back_request, held), PROTO_ALWAYS, &msg_message_id_type},
};
const struct proto_type msg_give_back_request_type = {sizeof(struct msg_give_back_request), msg_give_back_request_fields, 4};

static const struct proto_field msg_message_id_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct msg_message_id, owner), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct msg_message_id, call), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_message_id_type = {sizeof(struct msg_message_id), msg_message_id_fields, 2};

static const struct proto_field msg_send_receive_request_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct msg_send_receive_request, destination), PROTO_ALWAYS, NULL},
    {2, PROTO_MESSAGE, false, offsetof(struct msg_send_receive_request, content), PROTO_ALWAYS, &msg_content_type},
    {3, PROTO_UINT32, false, offsetof(struct msg_send_receive_request, request), PROTO_ALWAYS, NULL},
    {4, PROTO_UINT32, false, offsetof(struct msg_send_receive_request, capacity), offsetof(struct msg_send_receive_request, has_capacity), NULL},
};
const struct proto_type msg_send_receive_request_type = {sizeof(struct msg_send_receive_request), msg_send_receive_request_fields, 4};

static const struct proto_field msg_answer_fields[] = {
    {1, PROTO_MESSAGE, false, offsetof(struct msg_answer, content), PROTO_ALWAYS, &msg_content_type},
    {2, PROTO_FIXED64, false, offsetof(struct msg_answer, time), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT32, false, offsetof(struct msg_answer, needed), offsetof(struct msg_answer, has_needed), NULL},
};
const struct proto_type msg_answer_type = {sizeof(struct msg_answer), msg_answer_fields, 3};

static const struct proto_field msg_give_up_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct msg_give_up_request, request), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_give_up_request_type = {sizeof(struct msg_give_up_request), msg_give_up_request_fields, 1};

static const struct proto_field msg_reply_request_fields[] = {
    {1, PROTO_FIXED64, false, offsetof(struct msg_reply_request, sender_id), PROTO_ALWAYS, NULL},
    {2, PROTO_MESSAGE, false, offsetof(struct msg_reply_request, content), PROTO_ALWAYS, &msg_content_type},
};
const struct proto_type msg_reply_request_type = {sizeof(struct msg_reply_request), msg_reply_request_fields, 2};

static const struct proto_field msg_group_request_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct msg_group_request, name), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct msg_group_request, policy), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_group_request_type = {sizeof(struct msg_group_request), msg_group_request_fields, 2};

static const struct proto_field msg_member_request_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct msg_member_request, name), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct msg_member_request, queue), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_member_request_type = {sizeof(struct msg_member_request), msg_member_request_fields, 2};

static const struct proto_field msg_wait_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct msg_wait_request, queue), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct msg_wait_request, wait), PROTO_ALWAYS, NULL},
    {3, PROTO_BOOL, false, offsetof(struct msg_wait_request, poll), PROTO_ALWAYS, NULL},
    {4, PROTO_BOOL, false, offsetof(struct msg_wait_request, takes), PROTO_ALWAYS, NULL},
    {5, PROTO_UINT32, false, offsetof(struct msg_wait_request, capacity), offsetof(struct msg_wait_request, has_capacity), NULL},
};
const struct proto_type msg_wait_request_type = {sizeof(struct msg_wait_request), msg_wait_request_fields, 5};

static const struct proto_field msg_wait_reply_fields[] = {
    {1, PROTO_BOOL, false, offsetof(struct msg_wait_reply, ready), PROTO_ALWAYS, NULL},
    {2, PROTO_MESSAGE, false, offsetof(struct msg_wait_reply, taken), PROTO_ALWAYS, &msg_take_reply_type},
};
const struct proto_type msg_wait_reply_type = {sizeof(struct msg_wait_reply), msg_wait_reply_fields, 2};

static const struct proto_field msg_deliver_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct msg_deliver_request, queue), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct msg_deliver_request, capacity), offsetof(struct msg_deliver_request, has_capacity), NULL},
    {3, PROTO_MESSAGE, true, offsetof(struct msg_deliver_request, read), PROTO_ALWAYS, &msg_message_id_type},
};
const struct proto_type msg_deliver_request_type = {sizeof(struct msg_deliver_request), msg_deliver_request_fields, 3};

static const struct proto_field msg_got_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct msg_got_request, queue), PROTO_ALWAYS, NULL},
    {2, PROTO_MESSAGE, false, offsetof(struct msg_got_request, read), PROTO_ALWAYS, &msg_message_id_type},
};
const struct proto_type msg_got_request_type = {sizeof(struct msg_got_request), msg_got_request_fields, 2};

static const struct proto_field msg_status_fields[] = {
    {1, PROTO_MESSAGE, false, offsetof(struct msg_status, attributes), PROTO_ALWAYS, &msg_attributes_type},
    {2, PROTO_FIXED64, false, offsetof(struct msg_status, close_time), PROTO_ALWAYS, NULL},
    {3, PROTO_MESSAGE, true, offsetof(struct msg_status, usage), PROTO_ALWAYS, &msg_usage_type},
};
const struct proto_type msg_status_type = {sizeof(struct msg_status), msg_status_fields, 3};

static const struct proto_field msg_usage_fields[] = {
    {1, PROTO_UINT64, false, offsetof(struct msg_usage, used), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct msg_usage, messages), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_usage_type = {sizeof(struct msg_usage), msg_usage_fields, 2};

static const struct proto_field msg_track_request_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct msg_track_request, name), PROTO_ALWAYS, NULL},
    {2, PROTO_BOOL, false, offsetof(struct msg_track_request, changes), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_track_request_type = {sizeof(struct msg_track_request), msg_track_request_fields, 2};

static const struct proto_field msg_group_view_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct msg_group_view, policy), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, true, offsetof(struct msg_group_view, members), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_group_view_type = {sizeof(struct msg_group_view), msg_group_view_fields, 2};

static const struct proto_field msg_received_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct msg_received, queue), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_received_type = {sizeof(struct msg_received), msg_received_fields, 1};

static const struct proto_field msg_group_changed_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct msg_group_changed, name), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct msg_group_changed, policy), PROTO_ALWAYS, NULL},
    {3, PROTO_MESSAGE, true, offsetof(struct msg_group_changed, changes), PROTO_ALWAYS, &msg_change_type},
    {4, PROTO_BOOL, false, offsetof(struct msg_group_changed, deleted), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_group_changed_type = {sizeof(struct msg_group_changed), msg_group_changed_fields, 4};

static const struct proto_field msg_change_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct msg_change, queue), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct msg_change, change), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_change_type = {sizeof(struct msg_change), msg_change_fields, 2};

static const struct proto_field msg_lost_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct msg_lost, queue), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_lost_type = {sizeof(struct msg_lost), msg_lost_fields, 1};

static const struct proto_field msg_record_fields[] = {
    {1, PROTO_MESSAGE, false, offsetof(struct msg_record, queue), PROTO_ALWAYS, &msg_queue_record_type},
    {2, PROTO_MESSAGE, false, offsetof(struct msg_record, message), PROTO_ALWAYS, &msg_message_record_type},
    {3, PROTO_MESSAGE, false, offsetof(struct msg_record, group), PROTO_ALWAYS, &msg_group_record_type},
    {4, PROTO_MESSAGE, false, offsetof(struct msg_record, request), PROTO_ALWAYS, &msg_pending_record_type},
    {5, PROTO_UINT64, false, offsetof(struct msg_record, stamps), offsetof(struct msg_record, has_stamps), NULL},
    {6, PROTO_MESSAGE, false, offsetof(struct msg_record, taken), PROTO_ALWAYS, &msg_taken_record_type},
};
const struct proto_type msg_record_type = {sizeof(struct msg_record), msg_record_fields, 6};

static const struct proto_field msg_taken_record_fields[] = {
    {1, PROTO_MESSAGE, false, offsetof(struct msg_taken_record, message), PROTO_ALWAYS, &msg_message_record_type},
    {2, PROTO_BOOL, false, offsetof(struct msg_taken_record, read), PROTO_ALWAYS, NULL},
    {3, PROTO_BOOL, false, offsetof(struct msg_taken_record, held), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_taken_record_type = {sizeof(struct msg_taken_record), msg_taken_record_fields, 3};

static const struct proto_field msg_queue_record_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct msg_queue_record, id), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct msg_queue_record, name), PROTO_ALWAYS, NULL},
    {3, PROTO_MESSAGE, false, offsetof(struct msg_queue_record, attributes), PROTO_ALWAYS, &msg_attributes_type},
    {4, PROTO_BOOL, false, offsetof(struct msg_queue_record, unlinked), PROTO_ALWAYS, NULL},
    {5, PROTO_BYTES, false, offsetof(struct msg_queue_record, owner), PROTO_ALWAYS, NULL},
    {6, PROTO_UINT32, false, offsetof(struct msg_queue_record, handle), PROTO_ALWAYS, NULL},
    {7, PROTO_FIXED64, false, offsetof(struct msg_queue_record, close_time), PROTO_ALWAYS, NULL},
    {8, PROTO_UINT64, false, offsetof(struct msg_queue_record, stamp), PROTO_ALWAYS, NULL},
    {9, PROTO_MESSAGE, true, offsetof(struct msg_queue_record, consumed), PROTO_ALWAYS, &msg_mark_type},
    {10, PROTO_MESSAGE, false, offsetof(struct msg_queue_record, doubt), PROTO_ALWAYS, &msg_doubt_type},
    {11, PROTO_MESSAGE, true, offsetof(struct msg_queue_record, away), PROTO_ALWAYS, &msg_message_id_type},
};
const struct proto_type msg_queue_record_type = {sizeof(struct msg_queue_record), msg_queue_record_fields, 11};

static const struct proto_field msg_doubt_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct msg_doubt, owner), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT64, false, offsetof(struct msg_doubt, until), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_doubt_type = {sizeof(struct msg_doubt), msg_doubt_fields, 2};

static const struct proto_field msg_mark_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct msg_mark, owner), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct msg_mark, priority), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT64, false, offsetof(struct msg_mark, sequence), PROTO_ALWAYS, NULL},
    {4, PROTO_UINT32, false, offsetof(struct msg_mark, call), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_mark_type = {sizeof(struct msg_mark), msg_mark_fields, 4};

static const struct proto_field msg_group_record_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct msg_group_record, name), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct msg_group_record, policy), PROTO_ALWAYS, NULL},
    {3, PROTO_BYTES, true, offsetof(struct msg_group_record, members), PROTO_ALWAYS, NULL},
    {4, PROTO_UINT32, false, offsetof(struct msg_group_record, cursor), PROTO_ALWAYS, NULL},
};
const struct proto_type msg_group_record_type = {sizeof(struct msg_group_record), msg_group_record_fields, 4};

static const struct proto_field msg_pending_record_fields[] = {
    {1, PROTO_FIXED64, false, offsetof(struct msg_pending_record, sender_id), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct msg_pending_record, owner), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT32, false, offsetof(struct msg_pending_record, call), PROTO_ALWAYS, NULL},
    {4, PROTO_UINT32, false, offsetof(struct msg_pending_record, request), PROTO_ALWAYS, NULL},
    {5, PROTO_UINT32, false, offsetof(struct msg_pending_record, capacity), offsetof(struct msg_pending_record, has_capacity), NULL},
};
const struct proto_type msg_pending_record_type = {sizeof(struct msg_pending_record), msg_pending_record_fields, 5};
