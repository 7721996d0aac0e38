/* The Checkpoint library, as its files know each other. The rules are docs/programming/ckpt.md's. */
#ifndef AIS_CKPT_H
#define AIS_CKPT_H

#include "../arguments.h"
#include "../library.h"
#include "../messages/ckpt_operations.h"
#include "saCkpt.h"

extern const struct library CKPT;
extern const struct kind CHECKPOINT;

struct ckpt {
    struct session session;
    SaCkptCallbacksT callbacks;
};

struct checkpoint {
    struct object object;
    SaCkptCheckpointOpenFlagsT open_flags;
    SaCkptCheckpointCreationFlagsT creation_flags;
    /* Those that go on: they end with it. */
    struct iteration *iterations;
};

/* Enters a checkpoint that was opened with `needed`: ERR_BAD_HANDLE, ERR_ACCESS. */
SaAisErrorT checkpoint_enter(SaCkptCheckpointHandleT handle, SaCkptCheckpointOpenFlagsT needed,
                             struct checkpoint **checkpoint);

/* Has something done to it, and leaves it. */
SaAisErrorT checkpoint_tell(struct checkpoint *checkpoint, const struct operation *operation, const void *request);

/* ERR_INVALID_PARAM, also for an empty one. */
SaAisErrorT checkpoint_name(const SaNameT *name, struct proto_bytes *bytes);

/* A write of it returns when all replicas have it. */
bool checkpoint_writes_all(const struct checkpoint *checkpoint);

/* Closes iterations. */
void checkpoint_closed(struct object *object);

/* ERR_INVALID_PARAM for none, and for a length without bytes. */
SaAisErrorT section_id(const SaCkptSectionIdT *id, struct proto_bytes *bytes);

/* As session_call, for a request of about `length` bytes: one that is too long for a message goes in parts. */
SaAisErrorT long_call(struct session *session, const struct operation *operation, const void *request, size_t length,
                      session_arrived *arrived, void *about);

/* Whether a request of this length goes in parts. */
bool is_long(size_t length);

/* The largest size that the service knows, and the longest section id. */
#define SIZE_MOST ((UINT64_C(1) << 53) - 1)
#define ID_MOST 0xffff

/* The most bytes of data: what has an address, too. */
#define DATA_MOST (SIZE_MAX < SIZE_MOST ? SIZE_MAX : SIZE_MOST)

#endif
