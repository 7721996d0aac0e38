/* Internal declarations of libSaAmf. */
#ifndef AIS_AMF_H
#define AIS_AMF_H

#include "library.h"
#include "messages/amf.h"
#include "saAmf.h"

struct amf {
    struct session session;
    SaAmfCallbacksT callbacks;
    /* The component that AMF started this process as; empty if AMF did not start it. */
    SaNameT component;
};

extern const struct library AMF;
extern const struct kind GROUP;

/* Handle the service's notices: a callback for a component, and a change of a protection group. */
void amf_callback_notice(struct session *session, const void *body, size_t length);
void amf_group_changed(struct session *session, const void *body, size_t length);

#endif
