/* Generated from plugins/ckpt/messages.proto by "chorale proto --c". Do not edit. */
#include "ckpt.h"

static const struct proto_field ckpt_attributes_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct ckpt_attributes, flags), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT64, false, offsetof(struct ckpt_attributes, checkpointSize), PROTO_ALWAYS, NULL},
    {3, PROTO_FIXED64, false, offsetof(struct ckpt_attributes, retentionDuration), PROTO_ALWAYS, NULL},
    {4, PROTO_UINT32, false, offsetof(struct ckpt_attributes, maxSections), PROTO_ALWAYS, NULL},
    {5, PROTO_UINT64, false, offsetof(struct ckpt_attributes, maxSectionSize), PROTO_ALWAYS, NULL},
    {6, PROTO_UINT64, false, offsetof(struct ckpt_attributes, maxSectionIdSize), PROTO_ALWAYS, NULL},
    {7, PROTO_BOOL, false, offsetof(struct ckpt_attributes, anyTotal), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_attributes_type = {sizeof(struct ckpt_attributes), ckpt_attributes_fields, 7};

static const struct proto_field ckpt_open_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct ckpt_open_request, handle), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct ckpt_open_request, name), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT32, false, offsetof(struct ckpt_open_request, flags), PROTO_ALWAYS, NULL},
    {4, PROTO_MESSAGE, false, offsetof(struct ckpt_open_request, attributes), PROTO_ALWAYS, &ckpt_attributes_type},
};
const struct proto_type ckpt_open_request_type = {sizeof(struct ckpt_open_request), ckpt_open_request_fields, 4};

static const struct proto_field ckpt_open_reply_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct ckpt_open_reply, creationFlags), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_open_reply_type = {sizeof(struct ckpt_open_reply), ckpt_open_reply_fields, 1};

static const struct proto_field ckpt_handle_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct ckpt_handle_request, handle), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_handle_request_type = {sizeof(struct ckpt_handle_request), ckpt_handle_request_fields, 1};

static const struct proto_field ckpt_name_request_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct ckpt_name_request, name), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_name_request_type = {sizeof(struct ckpt_name_request), ckpt_name_request_fields, 1};

static const struct proto_field ckpt_retention_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct ckpt_retention_request, handle), PROTO_ALWAYS, NULL},
    {2, PROTO_FIXED64, false, offsetof(struct ckpt_retention_request, duration), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_retention_request_type = {sizeof(struct ckpt_retention_request), ckpt_retention_request_fields, 2};

static const struct proto_field ckpt_status_fields[] = {
    {1, PROTO_MESSAGE, false, offsetof(struct ckpt_status, attributes), PROTO_ALWAYS, &ckpt_attributes_type},
    {2, PROTO_UINT32, false, offsetof(struct ckpt_status, sections), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT64, false, offsetof(struct ckpt_status, memoryUsed), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_status_type = {sizeof(struct ckpt_status), ckpt_status_fields, 3};

static const struct proto_field ckpt_section_create_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct ckpt_section_create_request, handle), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct ckpt_section_create_request, id), PROTO_ALWAYS, NULL},
    {3, PROTO_FIXED64, false, offsetof(struct ckpt_section_create_request, expiration), PROTO_ALWAYS, NULL},
    {4, PROTO_BYTES, false, offsetof(struct ckpt_section_create_request, data), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_section_create_request_type = {sizeof(struct ckpt_section_create_request), ckpt_section_create_request_fields, 4};

static const struct proto_field ckpt_section_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct ckpt_section_request, handle), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct ckpt_section_request, id), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_section_request_type = {sizeof(struct ckpt_section_request), ckpt_section_request_fields, 2};

static const struct proto_field ckpt_section_id_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct ckpt_section_id, id), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_section_id_type = {sizeof(struct ckpt_section_id), ckpt_section_id_fields, 1};

static const struct proto_field ckpt_expiration_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct ckpt_expiration_request, handle), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct ckpt_expiration_request, id), PROTO_ALWAYS, NULL},
    {3, PROTO_FIXED64, false, offsetof(struct ckpt_expiration_request, expiration), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_expiration_request_type = {sizeof(struct ckpt_expiration_request), ckpt_expiration_request_fields, 3};

static const struct proto_field ckpt_overwrite_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct ckpt_overwrite_request, handle), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct ckpt_overwrite_request, id), PROTO_ALWAYS, NULL},
    {3, PROTO_BYTES, false, offsetof(struct ckpt_overwrite_request, data), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_overwrite_request_type = {sizeof(struct ckpt_overwrite_request), ckpt_overwrite_request_fields, 3};

static const struct proto_field ckpt_write_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct ckpt_write_request, handle), PROTO_ALWAYS, NULL},
    {2, PROTO_MESSAGE, true, offsetof(struct ckpt_write_request, elements), PROTO_ALWAYS, &ckpt_write_element_type},
};
const struct proto_type ckpt_write_request_type = {sizeof(struct ckpt_write_request), ckpt_write_request_fields, 2};

static const struct proto_field ckpt_write_element_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct ckpt_write_element, id), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT64, false, offsetof(struct ckpt_write_element, offset), PROTO_ALWAYS, NULL},
    {3, PROTO_BYTES, false, offsetof(struct ckpt_write_element, data), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_write_element_type = {sizeof(struct ckpt_write_element), ckpt_write_element_fields, 3};

static const struct proto_field ckpt_write_reply_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct ckpt_write_reply, error), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct ckpt_write_reply, element), PROTO_ALWAYS, NULL},
    {3, PROTO_BYTES, false, offsetof(struct ckpt_write_reply, cause), PROTO_POINTER, NULL},
};
const struct proto_type ckpt_write_reply_type = {sizeof(struct ckpt_write_reply), ckpt_write_reply_fields, 3};

static const struct proto_field ckpt_read_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct ckpt_read_request, handle), PROTO_ALWAYS, NULL},
    {2, PROTO_MESSAGE, true, offsetof(struct ckpt_read_request, elements), PROTO_ALWAYS, &ckpt_read_element_type},
};
const struct proto_type ckpt_read_request_type = {sizeof(struct ckpt_read_request), ckpt_read_request_fields, 2};

static const struct proto_field ckpt_read_element_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct ckpt_read_element, id), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT64, false, offsetof(struct ckpt_read_element, offset), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT64, false, offsetof(struct ckpt_read_element, size), offsetof(struct ckpt_read_element, has_size), NULL},
};
const struct proto_type ckpt_read_element_type = {sizeof(struct ckpt_read_element), ckpt_read_element_fields, 3};

static const struct proto_field ckpt_read_reply_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct ckpt_read_reply, error), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct ckpt_read_reply, element), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT64, true, offsetof(struct ckpt_read_reply, sizes), PROTO_ALWAYS, NULL},
    {4, PROTO_BYTES, false, offsetof(struct ckpt_read_reply, data), PROTO_ALWAYS, NULL},
    {5, PROTO_UINT32, false, offsetof(struct ckpt_read_reply, rest), PROTO_ALWAYS, NULL},
    {6, PROTO_BYTES, false, offsetof(struct ckpt_read_reply, cause), PROTO_POINTER, NULL},
};
const struct proto_type ckpt_read_reply_type = {sizeof(struct ckpt_read_reply), ckpt_read_reply_fields, 6};

static const struct proto_field ckpt_rest_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct ckpt_rest_request, rest), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT64, false, offsetof(struct ckpt_rest_request, offset), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_rest_request_type = {sizeof(struct ckpt_rest_request), ckpt_rest_request_fields, 2};

static const struct proto_field ckpt_piece_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct ckpt_piece, data), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_piece_type = {sizeof(struct ckpt_piece), ckpt_piece_fields, 1};

static const struct proto_field ckpt_iterate_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct ckpt_iterate_request, handle), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct ckpt_iterate_request, iteration), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT32, false, offsetof(struct ckpt_iterate_request, chosen), PROTO_ALWAYS, NULL},
    {4, PROTO_FIXED64, false, offsetof(struct ckpt_iterate_request, time), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_iterate_request_type = {sizeof(struct ckpt_iterate_request), ckpt_iterate_request_fields, 4};

static const struct proto_field ckpt_iteration_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct ckpt_iteration_request, iteration), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_iteration_request_type = {sizeof(struct ckpt_iteration_request), ckpt_iteration_request_fields, 1};

static const struct proto_field ckpt_next_reply_fields[] = {
    {1, PROTO_MESSAGE, false, offsetof(struct ckpt_next_reply, descriptor), PROTO_ALWAYS, &ckpt_descriptor_type},
};
const struct proto_type ckpt_next_reply_type = {sizeof(struct ckpt_next_reply), ckpt_next_reply_fields, 1};

static const struct proto_field ckpt_descriptor_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct ckpt_descriptor, id), PROTO_ALWAYS, NULL},
    {2, PROTO_FIXED64, false, offsetof(struct ckpt_descriptor, expiration), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT64, false, offsetof(struct ckpt_descriptor, size), PROTO_ALWAYS, NULL},
    {4, PROTO_FIXED64, false, offsetof(struct ckpt_descriptor, lastUpdate), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_descriptor_type = {sizeof(struct ckpt_descriptor), ckpt_descriptor_fields, 4};

static const struct proto_field ckpt_part_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct ckpt_part_request, transfer), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct ckpt_part_request, data), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_part_request_type = {sizeof(struct ckpt_part_request), ckpt_part_request_fields, 2};

static const struct proto_field ckpt_whole_request_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct ckpt_whole_request, transfer), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct ckpt_whole_request, operation), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_whole_request_type = {sizeof(struct ckpt_whole_request), ckpt_whole_request_fields, 2};

static const struct proto_field ckpt_whole_reply_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct ckpt_whole_reply, reply), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_whole_reply_type = {sizeof(struct ckpt_whole_reply), ckpt_whole_reply_fields, 1};

static const struct proto_field ckpt_state_record_fields[] = {
    {1, PROTO_MESSAGE, false, offsetof(struct ckpt_state_record, space), PROTO_ALWAYS, &ckpt_space_record_type},
    {2, PROTO_MESSAGE, false, offsetof(struct ckpt_state_record, checkpoint), PROTO_ALWAYS, &ckpt_checkpoint_record_type},
    {3, PROTO_MESSAGE, false, offsetof(struct ckpt_state_record, section), PROTO_ALWAYS, &ckpt_section_record_type},
    {4, PROTO_MESSAGE, false, offsetof(struct ckpt_state_record, part), PROTO_ALWAYS, &ckpt_part_record_type},
};
const struct proto_type ckpt_state_record_type = {sizeof(struct ckpt_state_record), ckpt_state_record_fields, 4};

static const struct proto_field ckpt_space_record_fields[] = {
    {1, PROTO_UINT64, false, offsetof(struct ckpt_space_record, lastStamp), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_space_record_type = {sizeof(struct ckpt_space_record), ckpt_space_record_fields, 1};

static const struct proto_field ckpt_checkpoint_record_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct ckpt_checkpoint_record, id), PROTO_ALWAYS, NULL},
    {2, PROTO_BYTES, false, offsetof(struct ckpt_checkpoint_record, name), PROTO_ALWAYS, NULL},
    {3, PROTO_MESSAGE, false, offsetof(struct ckpt_checkpoint_record, attributes), PROTO_ALWAYS, &ckpt_attributes_type},
    {4, PROTO_BOOL, false, offsetof(struct ckpt_checkpoint_record, unlinked), PROTO_ALWAYS, NULL},
    {5, PROTO_MESSAGE, true, offsetof(struct ckpt_checkpoint_record, history), PROTO_ALWAYS, &ckpt_change_record_type},
    {6, PROTO_UINT64, false, offsetof(struct ckpt_checkpoint_record, generated), PROTO_ALWAYS, NULL},
    {7, PROTO_BYTES, false, offsetof(struct ckpt_checkpoint_record, active), PROTO_ALWAYS, NULL},
    {8, PROTO_MESSAGE, true, offsetof(struct ckpt_checkpoint_record, opens), PROTO_ALWAYS, &ckpt_open_record_type},
};
const struct proto_type ckpt_checkpoint_record_type = {sizeof(struct ckpt_checkpoint_record), ckpt_checkpoint_record_fields, 8};

static const struct proto_field ckpt_change_record_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct ckpt_change_record, ring), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT64, false, offsetof(struct ckpt_change_record, count), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT32, false, offsetof(struct ckpt_change_record, node), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_change_record_type = {sizeof(struct ckpt_change_record), ckpt_change_record_fields, 3};

static const struct proto_field ckpt_open_record_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct ckpt_open_record, owner), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct ckpt_open_record, handle), PROTO_ALWAYS, NULL},
    {3, PROTO_UINT32, false, offsetof(struct ckpt_open_record, flags), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_open_record_type = {sizeof(struct ckpt_open_record), ckpt_open_record_fields, 3};

static const struct proto_field ckpt_section_record_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct ckpt_section_record, id), PROTO_ALWAYS, NULL},
    {2, PROTO_FIXED64, false, offsetof(struct ckpt_section_record, expiration), PROTO_ALWAYS, NULL},
    {3, PROTO_FIXED64, false, offsetof(struct ckpt_section_record, lastUpdate), PROTO_ALWAYS, NULL},
    {4, PROTO_UINT64, false, offsetof(struct ckpt_section_record, size), PROTO_ALWAYS, NULL},
    {5, PROTO_UINT64, false, offsetof(struct ckpt_section_record, offset), PROTO_ALWAYS, NULL},
    {6, PROTO_BYTES, false, offsetof(struct ckpt_section_record, data), PROTO_ALWAYS, NULL},
    {7, PROTO_UINT64, false, offsetof(struct ckpt_section_record, made), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_section_record_type = {sizeof(struct ckpt_section_record), ckpt_section_record_fields, 7};

static const struct proto_field ckpt_part_record_fields[] = {
    {1, PROTO_BYTES, false, offsetof(struct ckpt_part_record, owner), PROTO_ALWAYS, NULL},
    {2, PROTO_UINT32, false, offsetof(struct ckpt_part_record, transfer), PROTO_ALWAYS, NULL},
    {3, PROTO_BYTES, false, offsetof(struct ckpt_part_record, data), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_part_record_type = {sizeof(struct ckpt_part_record), ckpt_part_record_fields, 3};

static const struct proto_field ckpt_replaced_fields[] = {
    {1, PROTO_UINT32, false, offsetof(struct ckpt_replaced, handle), PROTO_ALWAYS, NULL},
};
const struct proto_type ckpt_replaced_type = {sizeof(struct ckpt_replaced), ckpt_replaced_fields, 1};
