/* Generated from plugins/amf/messages.proto by "chorale proto --c". Do not edit. */
#include "amf.h"

static const struct proto_field amf_registration_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct amf_registration, component), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct amf_registration, proxy), PROTO_ALWAYS, NULL},
    {3, PROTO_BYTES, false, offsetof(struct amf_registration, process), PROTO_ALWAYS, NULL},
    {4, PROTO_BOOL, false, offsetof(struct amf_registration, named_work), PROTO_ALWAYS, NULL},
};
const struct proto_type amf_registration_type = {sizeof(struct amf_registration), amf_registration_fields, 4};

static const struct proto_field amf_answer_fields[] = {
    {1, PROTO_UINT64, false, offsetof(struct amf_answer, invocation), PROTO_ALWAYS, NULL},
    {2, PROTO_BOOL, false, offsetof(struct amf_answer, ok), PROTO_ALWAYS, NULL},
};
const struct proto_type amf_answer_type = {sizeof(struct amf_answer), amf_answer_fields, 2};

static const struct proto_field amf_error_report_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct amf_error_report, component), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct amf_error_report, recovery), PROTO_ALWAYS, NULL},
    {3, PROTO_BYTES, false, offsetof(struct amf_error_report, cause), PROTO_ALWAYS, NULL},
    {4, PROTO_UINT64, false, offsetof(struct amf_error_report, life), offsetof(struct amf_error_report, has_life), NULL},
};
const struct proto_type amf_error_report_type = {sizeof(struct amf_error_report), amf_error_report_fields, 4};

static const struct proto_field amf_component_name_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct amf_component_name, component), PROTO_ALWAYS, NULL},
};
const struct proto_type amf_component_name_type = {sizeof(struct amf_component_name), amf_component_name_fields, 1};

static const struct proto_field amf_admin_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct amf_admin_request, operation), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct amf_admin_request, name), PROTO_ALWAYS, NULL},
};
const struct proto_type amf_admin_request_type = {sizeof(struct amf_admin_request), amf_admin_request_fields, 2};

static const struct proto_field amf_progress_fields[] = {
    {1, PROTO_BOOL, false, offsetof(struct amf_progress, done), PROTO_ALWAYS, NULL},
};
const struct proto_type amf_progress_type = {sizeof(struct amf_progress), amf_progress_fields, 1};

static const struct proto_field amf_configuration_text_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct amf_configuration_text, file), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct amf_configuration_text, text), PROTO_ALWAYS, NULL},
};
const struct proto_type amf_configuration_text_type = {sizeof(struct amf_configuration_text), amf_configuration_text_fields, 2};

static const struct proto_field amf_checked_fields[] = {
    {1, PROTO_UINT64, false, offsetof(struct amf_checked, id), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct amf_checked, problem), PROTO_ALWAYS, NULL},
    {3, PROTO_BOOL, false, offsetof(struct amf_checked, is_temporary), PROTO_ALWAYS, NULL},
};
const struct proto_type amf_checked_type = {sizeof(struct amf_checked), amf_checked_fields, 3};

static const struct proto_field amf_plan_fields[] = {
    {1, PROTO_BYTES, true, offsetof(struct amf_plan, lines), PROTO_ALWAYS, NULL},
};
const struct proto_type amf_plan_type = {sizeof(struct amf_plan), amf_plan_fields, 1};

static const struct proto_field amf_serving_fields[] = {
    {1, PROTO_BOOL, false, offsetof(struct amf_serving, on), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct amf_serving, life), PROTO_ALWAYS, NULL},
};
const struct proto_type amf_serving_type = {sizeof(struct amf_serving), amf_serving_fields, 2};

static const struct proto_field amf_reports_fields[] = {
    {1, PROTO_MESSAGE, true, offsetof(struct amf_reports, reports), PROTO_ALWAYS, &amf_report_type},
    {2, PROTO_MESSAGE, false, offsetof(struct amf_reports, leftovers), PROTO_ALWAYS, &amf_leftover_report_type},
};
const struct proto_type amf_reports_type = {sizeof(struct amf_reports), amf_reports_fields, 2};

static const struct proto_field amf_leftover_report_fields[] = {
    {1, PROTO_BYTES, true, offsetof(struct amf_leftover_report, groups), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, true, offsetof(struct amf_leftover_report, failed), PROTO_ALWAYS, NULL},
    {3, PROTO_BOOL, false, offsetof(struct amf_leftover_report, is_partial), PROTO_ALWAYS, NULL},
};
const struct proto_type amf_leftover_report_type = {sizeof(struct amf_leftover_report), amf_leftover_report_fields, 3};

static const struct proto_field amf_report_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct amf_report, component), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT64, false, offsetof(struct amf_report, order), PROTO_ALWAYS, NULL},
    {3, PROTO_BOOL, false, offsetof(struct amf_report, ok), PROTO_ALWAYS, NULL},
    {4, PROTO_BYTES, false, offsetof(struct amf_report, cause), PROTO_ALWAYS, NULL},
    {5, PROTO_BOOL, false, offsetof(struct amf_report, cancelled), PROTO_ALWAYS, NULL},
    {6, PROTO_BOOL, false, offsetof(struct amf_report, ineligible), PROTO_ALWAYS, NULL},
};
const struct proto_type amf_report_type = {sizeof(struct amf_report), amf_report_fields, 6};

static const struct proto_field amf_health_check_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct amf_health_check, component), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct amf_health_check, key), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT32, false, offsetof(struct amf_health_check, invocation), PROTO_ALWAYS, NULL},
    {4, PROTO_UINT32, false, offsetof(struct amf_health_check, recovery), PROTO_ALWAYS, NULL},
    {5, PROTO_BOOL, false, offsetof(struct amf_health_check, ok), PROTO_ALWAYS, NULL},
};
const struct proto_type amf_health_check_type = {sizeof(struct amf_health_check), amf_health_check_fields, 5};

static const struct proto_field amf_monitor_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct amf_monitor, component), PROTO_ALWAYS, NULL},
    {2, PROTO_SINT64, false, offsetof(struct amf_monitor, pid), PROTO_ALWAYS, NULL},
    {3, PROTO_SINT32, false, offsetof(struct amf_monitor, depth), PROTO_ALWAYS, NULL},
    {4, PROTO_UINT32, false, offsetof(struct amf_monitor, errors), PROTO_ALWAYS, NULL},
    {5, PROTO_UINT32, false, offsetof(struct amf_monitor, recovery), PROTO_ALWAYS, NULL},
    {6, PROTO_UINT32, false, offsetof(struct amf_monitor, qualifier), PROTO_ALWAYS, NULL},
};
const struct proto_type amf_monitor_type = {sizeof(struct amf_monitor), amf_monitor_fields, 6};

static const struct proto_field amf_state_request_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct amf_state_request, component), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct amf_state_request, work), PROTO_ALWAYS, NULL},
};
const struct proto_type amf_state_request_type = {sizeof(struct amf_state_request), amf_state_request_fields, 2};

static const struct proto_field amf_state_reply_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct amf_state_reply, ha), PROTO_ALWAYS, NULL},
};
const struct proto_type amf_state_reply_type = {sizeof(struct amf_state_reply), amf_state_reply_fields, 1};

static const struct proto_field amf_track_request_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct amf_track_request, work), PROTO_ALWAYS, NULL},
    {2, PROTO_BOOL, false, offsetof(struct amf_track_request, changes), PROTO_ALWAYS, NULL},
};
const struct proto_type amf_track_request_type = {sizeof(struct amf_track_request), amf_track_request_fields, 2};

static const struct proto_field amf_member_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct amf_member, component), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct amf_member, ha), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT32, false, offsetof(struct amf_member, rank), PROTO_ALWAYS, NULL},
};
const struct proto_type amf_member_type = {sizeof(struct amf_member), amf_member_fields, 3};

static const struct proto_field amf_protection_group_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct amf_protection_group, work), PROTO_ALWAYS, NULL},
    {2, PROTO_MESSAGE, true, offsetof(struct amf_protection_group, members), PROTO_ALWAYS, &amf_member_type},
};
const struct proto_type amf_protection_group_type = {sizeof(struct amf_protection_group), amf_protection_group_fields, 2};

static const struct proto_field amf_tree_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct amf_tree, json), PROTO_ALWAYS, NULL},
};
const struct proto_type amf_tree_type = {sizeof(struct amf_tree), amf_tree_fields, 1};

static const struct proto_field amf_attribute_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct amf_attribute, name), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct amf_attribute, value), PROTO_ALWAYS, NULL},
};
const struct proto_type amf_attribute_type = {sizeof(struct amf_attribute), amf_attribute_fields, 2};

static const struct proto_field amf_callback_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct amf_callback, kind), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT64, false, offsetof(struct amf_callback, invocation), PROTO_ALWAYS, NULL},
    {3, PROTO_BYTES, false, offsetof(struct amf_callback, component), PROTO_ALWAYS, NULL},
    {4, PROTO_BYTES, false, offsetof(struct amf_callback, key), PROTO_ALWAYS, NULL},
    {5, PROTO_UINT32, false, offsetof(struct amf_callback, ha), PROTO_ALWAYS, NULL},
    {6, PROTO_UINT32, false, offsetof(struct amf_callback, flags), PROTO_ALWAYS, NULL},
    {7, PROTO_BYTES, false, offsetof(struct amf_callback, work), PROTO_ALWAYS, NULL},
    {8, PROTO_MESSAGE, true, offsetof(struct amf_callback, attributes), PROTO_ALWAYS, &amf_attribute_type},
    {9, PROTO_UINT32, false, offsetof(struct amf_callback, transition), PROTO_ALWAYS, NULL},
    {10, PROTO_BYTES, false, offsetof(struct amf_callback, active), PROTO_ALWAYS, NULL},
    {11, PROTO_UINT32, false, offsetof(struct amf_callback, rank), PROTO_ALWAYS, NULL},
};
const struct proto_type amf_callback_type = {sizeof(struct amf_callback), amf_callback_fields, 11};

static const struct proto_field amf_change_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct amf_change, severity), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct amf_change, text), PROTO_ALWAYS, NULL},
};
const struct proto_type amf_change_type = {sizeof(struct amf_change), amf_change_fields, 2};

static const struct proto_field amf_fenced_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct amf_fenced, node), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct amf_fenced, ring), PROTO_ALWAYS, NULL},
    {3, PROTO_BOOL, false, offsetof(struct amf_fenced, has_left), PROTO_ALWAYS, NULL},
};
const struct proto_type amf_fenced_type = {sizeof(struct amf_fenced), amf_fenced_fields, 3};
