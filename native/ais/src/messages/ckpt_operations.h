/* Generated from plugins/ckpt/operations.ts by spec-tests/ais/c-messages.ts. Do not edit. */
#ifndef CKPT_OPERATIONS_H
#define CKPT_OPERATIONS_H

#include "../library.h"
#include "ckpt.h"

static const struct operation CKPT_OPEN = {0, &ckpt_open_request_type, &ckpt_open_reply_type};
static const struct operation CKPT_CLOSE = {1, &ckpt_handle_request_type, NULL};
static const struct operation CKPT_UNLINK = {2, &ckpt_name_request_type, NULL};
static const struct operation CKPT_RETENTION_SET = {3, &ckpt_retention_request_type, NULL};
static const struct operation CKPT_ACTIVE_SET = {4, &ckpt_handle_request_type, NULL};
static const struct operation CKPT_STATUS = {5, &ckpt_handle_request_type, &ckpt_status_type};
static const struct operation CKPT_SECTION_CREATE = {6, &ckpt_section_create_request_type, &ckpt_section_id_type};
static const struct operation CKPT_SECTION_DELETE = {7, &ckpt_section_request_type, NULL};
static const struct operation CKPT_EXPIRATION_SET = {8, &ckpt_expiration_request_type, NULL};
static const struct operation CKPT_WRITE = {9, &ckpt_write_request_type, &ckpt_write_reply_type};
static const struct operation CKPT_OVERWRITE = {10, &ckpt_overwrite_request_type, NULL};
static const struct operation CKPT_WRITE_ACTIVE = {11, &ckpt_write_request_type, &ckpt_write_reply_type};
static const struct operation CKPT_OVERWRITE_ACTIVE = {12, &ckpt_overwrite_request_type, NULL};
static const struct operation CKPT_READ = {13, &ckpt_read_request_type, &ckpt_read_reply_type};
static const struct operation CKPT_READ_REST = {14, &ckpt_rest_request_type, &ckpt_piece_type};
static const struct operation CKPT_SYNCHRONIZE = {15, &ckpt_handle_request_type, NULL};
static const struct operation CKPT_ITERATE = {16, &ckpt_iterate_request_type, NULL};
static const struct operation CKPT_ITERATE_NEXT = {17, &ckpt_iteration_request_type, &ckpt_next_reply_type};
static const struct operation CKPT_ITERATE_END = {18, &ckpt_iteration_request_type, NULL};
static const struct operation CKPT_PART = {19, &ckpt_part_request_type, NULL};
static const struct operation CKPT_WHOLE = {20, &ckpt_whole_request_type, &ckpt_whole_reply_type};

enum {
    CKPT_REPLACED = 1,
};

#endif
