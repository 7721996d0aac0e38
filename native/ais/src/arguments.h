/* Checks that the functions of several services make. */
#ifndef AIS_ARGUMENTS_H
#define AIS_ARGUMENTS_H

#include <stdbool.h>

#include "proto.h"
#include "saAis.h"

/* ERR_INVALID_PARAM for no name, and for one that says it is longer than it can be. */
SaAisErrorT name_bytes(const SaNameT *name, struct proto_bytes *bytes);
void name_copy(SaNameT *name, struct proto_bytes bytes);

/* A copy that the program frees; NULL without memory. For no bytes it is an address all the same. */
void *bytes_copy(struct proto_bytes bytes);

/* What track flags ask for. */
struct track {
    bool current;
    /* 0: changes are not asked for, and tracking that goes on is left alone. */
    SaUint8T changes;
};

/* ERR_BAD_FLAGS. */
SaAisErrorT track_flags(SaUint8T flags, struct track *track);

/*
 * The buffer of a track call for this many entries of this size: one that the program frees where it gave none.
 * `items` is how many there are then. ERR_NO_SPACE, ERR_NO_MEMORY.
 */
SaAisErrorT track_room(SaUint32T *items, void **entries, size_t count, size_t size);

/* For the calls whose timeout openais ignores. Its programs pass 0 there, which is no limit in its family. */
SaTimeT lenient_timeout(SaTimeT timeout);

#endif
