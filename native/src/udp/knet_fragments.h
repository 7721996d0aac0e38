#pragma once

#include "arena.h"
#include "received.h"

// A run is a large frame with the payloads of consecutive fragments of one knet message, followed by the header of the first of them.
// JavaScript handles it as one packet, and keeps the frame as the message's (core/knet/assembly.ts).

namespace chorale {

/** If `packet` is the next fragment of `run`, appends it, releases its frame and returns true. */
bool ExtendRun(Arena& arena, Received* run, const Received& packet);

/** Turns `packet` into a run if it is a fragment that others may follow, and enough large frames are free. */
void BeginRun(Arena& arena, Received* packet);

}  // namespace chorale
