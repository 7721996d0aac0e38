/* Generated from plugins/amf/messages.proto by "chorale proto --c". Do not edit. */
#ifndef AMF_MESSAGES_H
#define AMF_MESSAGES_H

#include "proto.h"

/* Registers or unregisters a component. */
struct amf_registration {
    struct proto_bytes component;
    /* For a proxied component: its proxy. */
    struct proto_bytes proxy;
    /* The component that the process was started as; empty: AMF did not start it. */
    struct proto_bytes process;
    /* As in openais: each CSI gets its own callback, which names it. */
    bool named_work;
};
extern const struct proto_type amf_registration_type;

/* A component has responded to a callback, or has finished quiescing. */
struct amf_answer {
    uint64_t invocation;
    bool ok;
};
extern const struct proto_type amf_answer_type;

struct amf_error_report {
    struct proto_bytes component;
    /* SaAmfRecommendedRecoveryT. */
    uint32_t recovery;
    struct proto_bytes cause;
    /* The incarnation of the component that failed; missing: the current one. */
    bool has_life;
    uint64_t life;
};
extern const struct proto_type amf_error_report_type;

struct amf_component_name {
    struct proto_bytes component;
};
extern const struct proto_type amf_component_name_type;

struct amf_admin_request {
    /* SaAmfAdminOperationIdT. */
    uint32_t operation;
    struct proto_bytes name;
};
extern const struct proto_type amf_admin_request_type;

struct amf_progress {
    bool done;
};
extern const struct proto_type amf_progress_type;

/* A configuration in any of its formats. */
struct amf_configuration_text {
    /* For error messages. */
    struct proto_bytes file;
    struct proto_bytes text;
};
extern const struct proto_type amf_configuration_text_type;

/* A node has parsed a configuration that was delivered. */
struct amf_checked {
    uint64_t id;
    /* Empty: it can be used. */
    struct proto_bytes problem;
    /* The cause is on the node, not in the file. */
    bool is_temporary;
};
extern const struct proto_type amf_checked_type;

/* The planned changes, one per line. */
struct amf_plan {
    struct { const struct proto_bytes *items; size_t count; } lines;
};
extern const struct proto_type amf_plan_type;

/* A node starts or stops being eligible to run components. */
struct amf_serving {
    bool on;
    /* Changes each time the node starts over with nothing running. */
    uint32_t life;
};
extern const struct proto_type amf_serving_type;

/* A node's results since its previous report. */
struct amf_reports {
    struct { const struct amf_report *items; size_t count; } reports;
    /* Earlier releases ignore it. */
    const struct amf_leftover_report *leftovers;
};
extern const struct proto_type amf_reports_type;

/* The components that a node may have active outside its assignments. */
struct amf_leftover_report {
    /* The SGs that have to wait. */
    struct { const struct proto_bytes *items; size_t count; } groups;
    /* The components whose stop has failed. */
    struct { const struct proto_bytes *items; size_t count; } failed;
    /* The SGs are not known yet. */
    bool is_partial;
};
extern const struct proto_type amf_leftover_report_type;

/* The result of an order. */
struct amf_report {
    struct proto_bytes component;
    uint64_t order;
    bool ok;
    struct proto_bytes cause;
    /* A start that was backing off never began, and is no longer wanted. */
    bool cancelled;
    /* A cleanup has failed, but the node has neither started nor found the component. */
    bool ineligible;
};
extern const struct proto_type amf_report_type;

struct amf_health_check {
    struct proto_bytes component;
    struct proto_bytes key;
    /* SaAmfHealthcheckInvocationT. */
    uint32_t invocation;
    /* SaAmfRecommendedRecoveryT. */
    uint32_t recovery;
    /* In a confirmation: the component is healthy. */
    bool ok;
};
extern const struct proto_type amf_health_check_type;

struct amf_monitor {
    struct proto_bytes component;
    int64_t pid;
    int32_t depth;
    /* SaAmfPmErrorsT. */
    uint32_t errors;
    /* SaAmfRecommendedRecoveryT. */
    uint32_t recovery;
    /* SaAmfPmStopQualifierT. */
    uint32_t qualifier;
};
extern const struct proto_type amf_monitor_type;

struct amf_state_request {
    struct proto_bytes component;
    struct proto_bytes work;
};
extern const struct proto_type amf_state_request_type;

struct amf_state_reply {
    /* SaAmfHAStateT. */
    uint32_t ha;
};
extern const struct proto_type amf_state_reply_type;

struct amf_track_request {
    struct proto_bytes work;
    /* Subscribes to changes. */
    bool changes;
};
extern const struct proto_type amf_track_request_type;

struct amf_member {
    struct proto_bytes component;
    uint32_t ha;
    uint32_t rank;
};
extern const struct proto_type amf_member_type;

/* Notice 2, and the reply to "track": the components that a CSI is assigned to. */
struct amf_protection_group {
    struct proto_bytes work;
    struct { const struct amf_member *items; size_t count; } members;
};
extern const struct proto_type amf_protection_group_type;

/* AmfTree as JSON. */
struct amf_tree {
    struct proto_bytes json;
};
extern const struct proto_type amf_tree_type;

struct amf_attribute {
    struct proto_bytes name;
    struct proto_bytes value;
};
extern const struct proto_type amf_attribute_type;

/* Notice 1: a callback to a component. */
struct amf_callback {
    /* See CallbackKind. */
    uint32_t kind;
    uint64_t invocation;
    struct proto_bytes component;
    /* The health check key. */
    struct proto_bytes key;
    /* SaAmfHAStateT. */
    uint32_t ha;
    /* SaAmfCSIFlagsT. */
    uint32_t flags;
    /* The CSI; empty: all CSIs. */
    struct proto_bytes work;
    struct { const struct amf_attribute *items; size_t count; } attributes;
    /* SaAmfCSITransitionDescriptorT. */
    uint32_t transition;
    /* The current or previous active component. */
    struct proto_bytes active;
    uint32_t rank;
};
extern const struct proto_type amf_callback_type;

/* Notice 3, to subscribers: a log line. */
struct amf_change {
    struct proto_bytes severity;
    struct proto_bytes text;
};
extern const struct proto_type amf_change_type;

/* A lost node has been fenced. */
struct amf_fenced {
    uint32_t node;
    /* It is void on another ring, where the node may have been back. */
    struct proto_bytes ring;
    /* It was not fenced: it has left gracefully before its first report. */
    bool has_left;
};
extern const struct proto_type amf_fenced_type;

#endif
