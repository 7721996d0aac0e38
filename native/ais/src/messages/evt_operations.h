/* Generated from plugins/evt/operations.ts by spec-tests/ais/c-messages.ts. Do not edit. */
#ifndef EVT_OPERATIONS_H
#define EVT_OPERATIONS_H

#include "../library.h"
#include "evt.h"

static const struct operation EVT_OPEN = {0, &evt_open_request_type, NULL};
static const struct operation EVT_CLOSE = {1, &evt_close_request_type, NULL};
static const struct operation EVT_UNLINK = {2, &evt_unlink_request_type, NULL};
static const struct operation EVT_PUBLISH = {3, &evt_publish_request_type, &evt_publish_reply_type};
static const struct operation EVT_SUBSCRIBE = {4, &evt_subscribe_request_type, NULL};
static const struct operation EVT_UNSUBSCRIBE = {5, &evt_unsubscribe_request_type, NULL};
static const struct operation EVT_CLEAR = {6, &evt_clear_request_type, NULL};
static const struct operation EVT_TAKEN = {7, &evt_taken_type, NULL};
static const struct operation EVT_RETAIN = {8, &evt_publish_request_type, &evt_publish_reply_type};

enum {
    EVT_DELIVERY = 1,
    EVT_LOST = 2,
};

#endif
