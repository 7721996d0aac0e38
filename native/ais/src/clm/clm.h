/* Internal declarations of libSaClm. */
#pragma once

#include "arguments.h"
#include "messages/clm_operations.h"
#include "saClm.h"

struct clm {
    struct session session;
    SaClmCallbacksT callbacks;
    /* The tracking mode: SA_TRACK_CHANGES, SA_TRACK_CHANGES_ONLY, or 0 for none. */
    SaUint8T changes;
};

extern const struct library CLM;

/* Converts the service's description of a member to the API's. */
void clm_node(SaClmClusterNodeT *node, const struct clm_member *member, bool is_member);

/* Handles the service's notice of a membership change. */
void clm_transition(struct session *session, const void *message);
