/* Generated from plugins/evt/messages.proto by "chorale proto --c". Do not edit. */
#include "evt.h"

static const struct proto_field evt_open_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct evt_open_request, channel), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct evt_open_request, name), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT32, false, offsetof(struct evt_open_request, flags), PROTO_ALWAYS, NULL},
};
const struct proto_type evt_open_request_type = {sizeof(struct evt_open_request), evt_open_request_fields, 3};

static const struct proto_field evt_close_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct evt_close_request, channel), PROTO_ALWAYS, NULL},
};
const struct proto_type evt_close_request_type = {sizeof(struct evt_close_request), evt_close_request_fields, 1};

static const struct proto_field evt_unlink_request_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct evt_unlink_request, name), PROTO_ALWAYS, NULL},
};
const struct proto_type evt_unlink_request_type = {sizeof(struct evt_unlink_request), evt_unlink_request_fields, 1};

static const struct proto_field evt_publish_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct evt_publish_request, channel), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, true, offsetof(struct evt_publish_request, patterns), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT32, false, offsetof(struct evt_publish_request, priority), PROTO_ALWAYS, NULL},
    {4, PROTO_FIXED64, false, offsetof(struct evt_publish_request, retention), PROTO_ALWAYS, NULL},
    {5, PROTO_BYTES, false, offsetof(struct evt_publish_request, publisher), PROTO_ALWAYS, NULL},
    {6, PROTO_BYTES, false, offsetof(struct evt_publish_request, data), PROTO_ALWAYS, NULL},
};
const struct proto_type evt_publish_request_type = {sizeof(struct evt_publish_request), evt_publish_request_fields, 6};

static const struct proto_field evt_publish_reply_fields[] = {
    {1, PROTO_FIXED64, false, offsetof(struct evt_publish_reply, id), PROTO_ALWAYS, NULL},
    {2, PROTO_FIXED64, false, offsetof(struct evt_publish_reply, time), PROTO_ALWAYS, NULL},
};
const struct proto_type evt_publish_reply_type = {sizeof(struct evt_publish_reply), evt_publish_reply_fields, 2};

static const struct proto_field evt_subscribe_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct evt_subscribe_request, channel), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct evt_subscribe_request, subscription), PROTO_ALWAYS, NULL},
    {3, PROTO_MESSAGE, true, offsetof(struct evt_subscribe_request, filters), PROTO_ALWAYS, &evt_filter_type},
    {4, PROTO_BOOL, false, offsetof(struct evt_subscribe_request, ignore_surplus_filters), PROTO_ALWAYS, NULL},
};
const struct proto_type evt_subscribe_request_type = {sizeof(struct evt_subscribe_request), evt_subscribe_request_fields, 4};

static const struct proto_field evt_filter_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct evt_filter, type), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct evt_filter, pattern), PROTO_ALWAYS, NULL},
};
const struct proto_type evt_filter_type = {sizeof(struct evt_filter), evt_filter_fields, 2};

static const struct proto_field evt_unsubscribe_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct evt_unsubscribe_request, subscription), PROTO_ALWAYS, NULL},
};
const struct proto_type evt_unsubscribe_request_type = {sizeof(struct evt_unsubscribe_request), evt_unsubscribe_request_fields, 1};

static const struct proto_field evt_clear_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct evt_clear_request, channel), PROTO_ALWAYS, NULL},
    {2, PROTO_FIXED64, false, offsetof(struct evt_clear_request, event), PROTO_ALWAYS, NULL},
};
const struct proto_type evt_clear_request_type = {sizeof(struct evt_clear_request), evt_clear_request_fields, 2};

static const struct proto_field evt_taken_fields[] = {
    {1, PROTO_MESSAGE, true, offsetof(struct evt_taken, priorities), PROTO_ALWAYS, &evt_taken_priority_type},
    {2, PROTO_UINT32, true, offsetof(struct evt_taken, losses), PROTO_ALWAYS, NULL},
    {3, PROTO_MESSAGE, true, offsetof(struct evt_taken, undelivered), PROTO_ALWAYS, &evt_undelivered_type},
};
const struct proto_type evt_taken_type = {sizeof(struct evt_taken), evt_taken_fields, 3};

static const struct proto_field evt_undelivered_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct evt_undelivered, channel), PROTO_ALWAYS, NULL},
    {2, PROTO_FIXED64, false, offsetof(struct evt_undelivered, event), PROTO_ALWAYS, NULL},
};
const struct proto_type evt_undelivered_type = {sizeof(struct evt_undelivered), evt_undelivered_fields, 2};

static const struct proto_field evt_taken_priority_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct evt_taken_priority, priority), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct evt_taken_priority, events), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT32, false, offsetof(struct evt_taken_priority, bytes), PROTO_ALWAYS, NULL},
};
const struct proto_type evt_taken_priority_type = {sizeof(struct evt_taken_priority), evt_taken_priority_fields, 3};

static const struct proto_field evt_delivery_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct evt_delivery, subscription), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct evt_delivery, event), PROTO_ALWAYS, NULL},
};
const struct proto_type evt_delivery_type = {sizeof(struct evt_delivery), evt_delivery_fields, 2};

static const struct proto_field evt_lost_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct evt_lost, subscription), PROTO_ALWAYS, NULL},
    {2, PROTO_FIXED64, false, offsetof(struct evt_lost, age), PROTO_ALWAYS, NULL},
};
const struct proto_type evt_lost_type = {sizeof(struct evt_lost), evt_lost_fields, 2};

static const struct proto_field evt_published_event_fields[] = {
    {1, PROTO_FIXED64, false, offsetof(struct evt_published_event, id), PROTO_ALWAYS, NULL},
    {2, PROTO_FIXED64, false, offsetof(struct evt_published_event, time), PROTO_ALWAYS, NULL},
    {3, PROTO_BYTES, true, offsetof(struct evt_published_event, patterns), PROTO_ALWAYS, NULL},
    {4, PROTO_UINT32, false, offsetof(struct evt_published_event, priority), PROTO_ALWAYS, NULL},
    {5, PROTO_FIXED64, false, offsetof(struct evt_published_event, retention), PROTO_ALWAYS, NULL},
    {6, PROTO_BYTES, false, offsetof(struct evt_published_event, publisher), PROTO_ALWAYS, NULL},
    {7, PROTO_BYTES, false, offsetof(struct evt_published_event, data), PROTO_ALWAYS, NULL},
};
const struct proto_type evt_published_event_type = {sizeof(struct evt_published_event), evt_published_event_fields, 7};

static const struct proto_field evt_state_record_fields[] = {
    {1, PROTO_MESSAGE, true, offsetof(struct evt_state_record, issued), PROTO_ALWAYS, &evt_issued_record_type},
    {2, PROTO_MESSAGE, true, offsetof(struct evt_state_record, channels), PROTO_ALWAYS, &evt_channel_record_type},
    {3, PROTO_MESSAGE, true, offsetof(struct evt_state_record, retained), PROTO_ALWAYS, &evt_retained_record_type},
};
const struct proto_type evt_state_record_type = {sizeof(struct evt_state_record), evt_state_record_fields, 3};

static const struct proto_field evt_issued_record_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct evt_issued_record, prefix), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct evt_issued_record, last), PROTO_ALWAYS, NULL},
};
const struct proto_type evt_issued_record_type = {sizeof(struct evt_issued_record), evt_issued_record_fields, 2};

static const struct proto_field evt_channel_record_fields[] = {
    {1, PROTO_FIXED64, true, offsetof(struct evt_channel_record, ids), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct evt_channel_record, name), PROTO_ALWAYS, NULL},
    {3, PROTO_BOOL, false, offsetof(struct evt_channel_record, unlinked), PROTO_ALWAYS, NULL},
    {4, PROTO_MESSAGE, true, offsetof(struct evt_channel_record, opens), PROTO_ALWAYS, &evt_open_record_type},
};
const struct proto_type evt_channel_record_type = {sizeof(struct evt_channel_record), evt_channel_record_fields, 4};

static const struct proto_field evt_open_record_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct evt_open_record, owner), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct evt_open_record, channel), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT32, false, offsetof(struct evt_open_record, flags), PROTO_ALWAYS, NULL},
};
const struct proto_type evt_open_record_type = {sizeof(struct evt_open_record), evt_open_record_fields, 3};

static const struct proto_field evt_retained_record_fields[] = {
    {1, PROTO_FIXED64, false, offsetof(struct evt_retained_record, channel), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct evt_retained_record, event), PROTO_ALWAYS, NULL},
};
const struct proto_type evt_retained_record_type = {sizeof(struct evt_retained_record), evt_retained_record_fields, 2};
