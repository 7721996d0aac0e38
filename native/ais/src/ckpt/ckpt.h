/* Internal declarations of libSaCkpt. docs/reference/ais/ckpt.md describes the behaviour. */
#pragma once

#include "arguments.h"
#include "messages/ckpt_operations.h"
#include "saCkpt.h"

extern const struct library CKPT;
extern const struct kind CHECKPOINT;

struct ckpt {
    struct session session;
    SaCkptCallbacksT callbacks;
    SaCkptCheckpointTrackCallbackT track_callback;
    /* Between saCkptTrack and saCkptTrackStop. */
    bool tracks_all;
    /* The process had lost no lock at the first write. From then on, the node refuses a write after a loss. */
    bool has_confirmed_locks;
};

struct checkpoint {
    struct object object;
    SaCkptCheckpointCreationFlagsT creation_flags;
    /* How many changes were begun through this handle. */
    uint32_t change_count;
    /* The service has answered the open, and whether it can track changes. */
    bool is_open;
    bool can_track;
    bool is_tracked;
    /* The last Dispatch that has marked its position in the changes, and the last that has reached it. */
    uint64_t marked_in;
    uint64_t reached_in;
};

/* With the lock: precedes a change of sections. Returns ERR_ACCESS unless the checkpoint is open for writing. */
SaAisErrorT checkpoint_begin_change(struct checkpoint *checkpoint);

/* The same for a change that can undo the work of a lock's next holder. It may release the lock for a while. */
SaAisErrorT checkpoint_begin_overwrite(struct checkpoint *checkpoint);

/* With the lock: applies a saCkptTrack or saCkptTrackStop that was called while the open was under way. */
void track_opened(struct checkpoint *checkpoint);

/* Takes the notice CKPT_CHANGED. */
void track_changed(struct session *session, const void *message);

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
