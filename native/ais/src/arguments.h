/* Argument checks that several services share. */
#pragma once

#include "library.h"

/* The largest size that the services know. */
#define MAX_SERVICE_SIZE ((UINT64_C(1) << 53) - 1)

/* Returns ERR_INVALID_PARAM for a NULL name or an excessive length. */
SaAisErrorT name_bytes(const SaNameT *name, struct proto_bytes *bytes);
void name_copy(SaNameT *name, struct proto_bytes bytes);
bool name_is(const SaNameT *name, struct proto_bytes bytes);

/* Returns a copy that the program frees, or NULL if memory runs out. Zero bytes still give a valid pointer. */
void *bytes_copy(struct proto_bytes bytes);

/* Parsed track flags. */
struct track {
    bool current;
    /* 0 if changes are not requested; existing tracking is then left alone. */
    SaUint8T changes;
};

/* May return ERR_BAD_FLAGS. */
SaAisErrorT track_flags(SaUint8T flags, struct track *track);

/*
 * Ensures that the buffer of a track call holds `count` entries, and sets `items` to that count. If the program passed no buffer,
 * allocates one that the program frees. May return ERR_NO_SPACE or ERR_NO_MEMORY.
 */
SaAisErrorT track_room(SaUint32T *items, void **entries, size_t count, size_t size);

/* The start of an object for a tracked group. The program never sees its handle, and identifies it by name. */
struct tracked {
    struct object object;
    SaNameT name;
    /* SA_TRACK_CHANGES or SA_TRACK_CHANGES_ONLY. */
    SaUint8T changes;
};

/* With the lock. Returns NULL if the group is not tracked. */
void *tracked_find(struct session *session, const struct kind *kind, struct proto_bytes name);

/* With the lock: starts tracking, or changes its mode. Returns NULL if memory runs out. */
void *tracked_set(struct session *session, const struct kind *kind, struct proto_bytes name, SaUint8T changes);

/* For calls whose timeout openais ignores. Its programs pass any value there, so that family has no limit. */
SaTimeT lenient_timeout(SaTimeT timeout);
/* The same for calls that openais fails at once with a timeout of 0. */
SaTimeT lenient_nonzero_timeout(SaTimeT timeout);
