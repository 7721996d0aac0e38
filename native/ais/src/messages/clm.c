/* Generated from plugins/clm/messages.proto by "chorale proto --c". Do not edit. */
#include "clm.h"

static const struct proto_field clm_announcement_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct clm_announcement, family), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct clm_announcement, address), PROTO_ALWAYS, NULL},
    {3, PROTO_BYTES, false, offsetof(struct clm_announcement, name), PROTO_ALWAYS, NULL},
    {4, PROTO_FIXED64, false, offsetof(struct clm_announcement, boot), PROTO_ALWAYS, NULL},
};
const struct proto_type clm_announcement_type = {sizeof(struct clm_announcement), clm_announcement_fields, 4};

static const struct proto_field clm_member_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct clm_member, node), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct clm_member, run), PROTO_ALWAYS, NULL},
    {3, PROTO_MESSAGE, false, offsetof(struct clm_member, about), PROTO_ALWAYS, &clm_announcement_type},
    {4, PROTO_UINT64, false, offsetof(struct clm_member, initial_view), PROTO_ALWAYS, NULL},
};
const struct proto_type clm_member_type = {sizeof(struct clm_member), clm_member_fields, 4};

static const struct proto_field clm_view_fields[] = {
    {1, PROTO_UINT64, false, offsetof(struct clm_view, number), PROTO_ALWAYS, NULL},
    {2, PROTO_MESSAGE, true, offsetof(struct clm_view, members), PROTO_ALWAYS, &clm_member_type},
};
const struct proto_type clm_view_type = {sizeof(struct clm_view), clm_view_fields, 2};

static const struct proto_field clm_track_request_fields[] = {
    {1, PROTO_BOOL, false, offsetof(struct clm_track_request, changes), PROTO_ALWAYS, NULL},
};
const struct proto_type clm_track_request_type = {sizeof(struct clm_track_request), clm_track_request_fields, 1};

static const struct proto_field clm_node_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct clm_node_request, node), PROTO_ALWAYS, NULL},
};
const struct proto_type clm_node_request_type = {sizeof(struct clm_node_request), clm_node_request_fields, 1};

static const struct proto_field clm_change_fields[] = {
    {1, PROTO_MESSAGE, false, offsetof(struct clm_change, member), PROTO_ALWAYS, &clm_member_type},
    {2, PROTO_UINT32, false, offsetof(struct clm_change, change), PROTO_ALWAYS, NULL},
};
const struct proto_type clm_change_type = {sizeof(struct clm_change), clm_change_fields, 2};

static const struct proto_field clm_transition_fields[] = {
    {1, PROTO_UINT64, false, offsetof(struct clm_transition, number), PROTO_ALWAYS, NULL},
    {2, PROTO_MESSAGE, true, offsetof(struct clm_transition, changes), PROTO_ALWAYS, &clm_change_type},
};
const struct proto_type clm_transition_type = {sizeof(struct clm_transition), clm_transition_fields, 2};
