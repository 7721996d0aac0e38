/* Generated from plugins/amf/operations.ts by spec-tests/ais/c-messages.ts. Do not edit. */
#ifndef AMF_OPERATIONS_H
#define AMF_OPERATIONS_H

#include "../library.h"
#include "amf.h"

static const struct operation AMF_REGISTER = {0, &amf_registration_type, NULL};
static const struct operation AMF_UNREGISTER = {1, &amf_registration_type, NULL};
static const struct operation AMF_RESPOND = {2, &amf_answer_type, NULL};
static const struct operation AMF_QUIESCING_COMPLETE = {3, &amf_answer_type, NULL};
static const struct operation AMF_ERROR_REPORT = {4, &amf_error_report_type, NULL};
static const struct operation AMF_ERROR_CLEAR = {5, &amf_component_name_type, NULL};
static const struct operation AMF_ADMINISTER = {6, &amf_admin_request_type, NULL};
static const struct operation AMF_CONFIGURE = {7, &amf_configuration_text_type, &amf_plan_type};
static const struct operation AMF_SERVING = {8, &amf_serving_type, NULL};
static const struct operation AMF_REPORTED = {9, &amf_reports_type, NULL};
static const struct operation AMF_FAILED = {10, &amf_error_report_type, NULL};
static const struct operation AMF_LATE = {11, &amf_answer_type, NULL};
static const struct operation AMF_HEALTHCHECK_START = {12, &amf_health_check_type, NULL};
static const struct operation AMF_HEALTHCHECK_CONFIRM = {13, &amf_health_check_type, NULL};
static const struct operation AMF_HEALTHCHECK_STOP = {14, &amf_health_check_type, NULL};
static const struct operation AMF_HEALTHCHECK_ANSWER = {15, &amf_answer_type, NULL};
static const struct operation AMF_PM_START = {16, &amf_monitor_type, NULL};
static const struct operation AMF_PM_STOP = {17, &amf_monitor_type, NULL};
static const struct operation AMF_HA_STATE_GET = {18, &amf_state_request_type, &amf_state_reply_type};
static const struct operation AMF_TRACK = {19, &amf_track_request_type, &amf_protection_group_type};
static const struct operation AMF_TRACK_STOP = {20, &amf_track_request_type, NULL};
static const struct operation AMF_TREE = {21, NULL, &amf_tree_type};
static const struct operation AMF_PROGRESS = {22, &amf_admin_request_type, &amf_progress_type};
static const struct operation AMF_PREVIEW = {23, &amf_configuration_text_type, &amf_plan_type};
static const struct operation AMF_FOLLOW = {24, NULL, NULL};
static const struct operation AMF_CHECKED = {25, &amf_checked_type, NULL};
static const struct operation AMF_FENCED = {26, &amf_fenced_type, NULL};

enum {
    AMF_CALLBACK = 1,
    AMF_PROTECTION_GROUP = 2,
    AMF_CHANGE = 3,
};

#endif
