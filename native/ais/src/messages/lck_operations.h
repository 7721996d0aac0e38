/* Generated from plugins/lck/operations.ts by spec-tests/ais/c-messages.ts. Do not edit. */
#ifndef LCK_OPERATIONS_H
#define LCK_OPERATIONS_H

#include "../library.h"
#include "lck.h"

static const struct operation LCK_OPEN = {0, &lck_open_request_type, NULL};
static const struct operation LCK_CLOSE = {1, &lck_resource_request_type, NULL};
static const struct operation LCK_LOCK = {2, &lck_lock_request_type, &lck_lock_reply_type};
static const struct operation LCK_UNLOCK = {3, &lck_unlock_request_type, NULL};
static const struct operation LCK_PURGE = {4, &lck_resource_request_type, NULL};

enum {
    LCK_WAITER = 1,
    LCK_STRIPPED = 2,
};

#endif
