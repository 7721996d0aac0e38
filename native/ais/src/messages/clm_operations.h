/* Generated from plugins/clm/operations.ts by spec-tests/ais/c-messages.ts. Do not edit. */
#ifndef CLM_OPERATIONS_H
#define CLM_OPERATIONS_H

#include "../library.h"
#include "clm.h"

static const struct operation CLM_TRACK = {0, &clm_track_request_type, &clm_view_type};
static const struct operation CLM_TRACK_STOP = {1, NULL, NULL};
static const struct operation CLM_NODE_GET = {2, &clm_node_request_type, &clm_member_type};

enum {
    CLM_TRANSITION = 1,
};

#endif
