/* Internal declarations of libSaCkpt. docs/programming/ckpt.md describes the behaviour. */
#pragma once

#include "arguments.h"
#include "messages/ckpt_operations.h"
#include "saCkpt.h"

extern const struct library CKPT;
extern const struct kind CHECKPOINT;

struct ckpt {
    struct session session;
    SaCkptCallbacksT callbacks;
};

struct checkpoint {
    struct object object;
    SaCkptCheckpointCreationFlagsT creation_flags;
};

/* Returns ERR_INVALID_PARAM for an invalid or empty name. */
SaAisErrorT checkpoint_name(const SaNameT *name, struct proto_bytes *bytes);

/* Whether a write returns only when all replicas have it. */
bool checkpoint_writes_all(const struct checkpoint *checkpoint);

/* Returns ERR_INVALID_PARAM for a NULL id, or for a length without bytes. */
SaAisErrorT section_id(const SaCkptSectionIdT *id, struct proto_bytes *bytes);

/* Like session_call, for a request of about `length` bytes. A request too long for one message is sent in parts. */
SaAisErrorT long_call(struct session *session, const struct operation *operation, const void *request, size_t length,
                      session_arrived *arrived, void *about);

/* Whether a request of this length goes in parts. */
bool is_long(size_t length);

/* The longest section id. */
#define MAX_ID 0xffff

/* The maximum data size, which must also fit the address space. */
#define MAX_DATA (SIZE_MAX < MAX_SERVICE_SIZE ? SIZE_MAX : MAX_SERVICE_SIZE)
