/* Argument checks that several services share. */
#ifndef AIS_ARGUMENTS_H
#define AIS_ARGUMENTS_H

#include <stdbool.h>

#include "proto.h"
#include "saAis.h"

/* Returns ERR_INVALID_PARAM for a NULL name or an excessive length. */
SaAisErrorT name_bytes(const SaNameT *name, struct proto_bytes *bytes);
void name_copy(SaNameT *name, struct proto_bytes bytes);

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

/* For calls whose timeout openais ignores. Its programs pass 0 there, which means no limit in that family. */
SaTimeT lenient_timeout(SaTimeT timeout);

#endif
