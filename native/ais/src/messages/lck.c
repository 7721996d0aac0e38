/* Generated from plugins/lck/messages.proto by "chorale proto --c". Do not edit. */
#include "lck.h"

static const struct proto_field lck_open_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct lck_open_request, resource), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct lck_open_request, name), PROTO_ALWAYS, NULL},
    {3, PROTO_BOOL, false, offsetof(struct lck_open_request, create), PROTO_ALWAYS, NULL},
    {4, PROTO_BYTES, false, offsetof(struct lck_open_request, process), PROTO_ALWAYS, NULL},
    {5, PROTO_MESSAGE, false, offsetof(struct lck_open_request, opener), PROTO_ALWAYS, &lck_opener_type},
};
const struct proto_type lck_open_request_type = {sizeof(struct lck_open_request), lck_open_request_fields, 5};

static const struct proto_field lck_opener_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct lck_opener, pid), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct lck_opener, program), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT32, false, offsetof(struct lck_opener, satellite), PROTO_ALWAYS, NULL},
};
const struct proto_type lck_opener_type = {sizeof(struct lck_opener), lck_opener_fields, 3};

static const struct proto_field lck_opener_field_fields[] = {
    {5, PROTO_MESSAGE, false, offsetof(struct lck_opener_field, opener), PROTO_ALWAYS, &lck_opener_type},
};
const struct proto_type lck_opener_field_type = {sizeof(struct lck_opener_field), lck_opener_field_fields, 1};

static const struct proto_field lck_resource_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct lck_resource_request, resource), PROTO_ALWAYS, NULL},
};
const struct proto_type lck_resource_request_type = {sizeof(struct lck_resource_request), lck_resource_request_fields, 1};

static const struct proto_field lck_lock_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct lck_lock_request, resource), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct lck_lock_request, lock), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT32, false, offsetof(struct lck_lock_request, mode), PROTO_ALWAYS, NULL},
    {4, PROTO_UINT32, false, offsetof(struct lck_lock_request, flags), PROTO_ALWAYS, NULL},
    {5, PROTO_FIXED64, false, offsetof(struct lck_lock_request, signal), PROTO_ALWAYS, NULL},
    {6, PROTO_BOOL, false, offsetof(struct lck_lock_request, patient), PROTO_ALWAYS, NULL},
};
const struct proto_type lck_lock_request_type = {sizeof(struct lck_lock_request), lck_lock_request_fields, 6};

static const struct proto_field lck_lock_reply_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct lck_lock_reply, status), PROTO_ALWAYS, NULL},
};
const struct proto_type lck_lock_reply_type = {sizeof(struct lck_lock_reply), lck_lock_reply_fields, 1};

static const struct proto_field lck_unlock_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct lck_unlock_request, lock), PROTO_ALWAYS, NULL},
};
const struct proto_type lck_unlock_request_type = {sizeof(struct lck_unlock_request), lck_unlock_request_fields, 1};

static const struct proto_field lck_waiter_fields[] = {
    {1, PROTO_FIXED64, false, offsetof(struct lck_waiter, signal), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct lck_waiter, lock), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT32, false, offsetof(struct lck_waiter, held), PROTO_ALWAYS, NULL},
    {4, PROTO_UINT32, false, offsetof(struct lck_waiter, requested), PROTO_ALWAYS, NULL},
};
const struct proto_type lck_waiter_type = {sizeof(struct lck_waiter), lck_waiter_fields, 4};

static const struct proto_field lck_stripped_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct lck_stripped, lock), PROTO_ALWAYS, NULL},
};
const struct proto_type lck_stripped_type = {sizeof(struct lck_stripped), lck_stripped_fields, 1};

static const struct proto_field lck_resource_record_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct lck_resource_record, name), PROTO_ALWAYS, NULL},
    {2, PROTO_MESSAGE, true, offsetof(struct lck_resource_record, opens), PROTO_ALWAYS, &lck_open_record_type},
    {3, PROTO_MESSAGE, true, offsetof(struct lck_resource_record, granted), PROTO_ALWAYS, &lck_lock_record_type},
    {4, PROTO_MESSAGE, true, offsetof(struct lck_resource_record, queue), PROTO_ALWAYS, &lck_lock_record_type},
};
const struct proto_type lck_resource_record_type = {sizeof(struct lck_resource_record), lck_resource_record_fields, 4};

static const struct proto_field lck_open_record_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct lck_open_record, owner), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct lck_open_record, resource), PROTO_ALWAYS, NULL},
    {3, PROTO_BYTES, false, offsetof(struct lck_open_record, process), PROTO_ALWAYS, NULL},
    {4, PROTO_MESSAGE, false, offsetof(struct lck_open_record, opener), PROTO_ALWAYS, &lck_opener_type},
};
const struct proto_type lck_open_record_type = {sizeof(struct lck_open_record), lck_open_record_fields, 4};

static const struct proto_field lck_lock_record_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct lck_lock_record, owner), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct lck_lock_record, resource), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT32, false, offsetof(struct lck_lock_record, lock), PROTO_ALWAYS, NULL},
    {4, PROTO_UINT32, false, offsetof(struct lck_lock_record, mode), PROTO_ALWAYS, NULL},
    {5, PROTO_UINT32, false, offsetof(struct lck_lock_record, flags), PROTO_ALWAYS, NULL},
    {6, PROTO_FIXED64, false, offsetof(struct lck_lock_record, signal), PROTO_ALWAYS, NULL},
    {7, PROTO_UINT32, false, offsetof(struct lck_lock_record, call), PROTO_ALWAYS, NULL},
    {8, PROTO_BOOL, false, offsetof(struct lck_lock_record, orphan), PROTO_ALWAYS, NULL},
    {9, PROTO_BYTES, false, offsetof(struct lck_lock_record, process), PROTO_ALWAYS, NULL},
    {10, PROTO_BOOL, false, offsetof(struct lck_lock_record, patient), PROTO_ALWAYS, NULL},
};
const struct proto_type lck_lock_record_type = {sizeof(struct lck_lock_record), lck_lock_record_fields, 10};
