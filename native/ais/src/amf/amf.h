/* Internal declarations of libSaAmf. */
#pragma once

#include "arguments.h"
#include "messages/amf_operations.h"
#include "saAmf.h"

struct amf {
    struct session session;
    SaAmfCallbacksT callbacks;
    /* The component that AMF started this process as; empty if AMF did not start it. */
    SaNameT component;
};

extern const struct library AMF;

/* Handle the service's notices: a callback for a component, and a change of a protection group. */
void amf_callback_notice(struct session *session, const void *message);
void amf_group_changed(struct session *session, const void *message);

/* The operation that answers a callback. */
const struct operation *amf_response_to(SaInvocationT invocation);
