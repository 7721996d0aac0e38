#pragma once

#include "arena.h"

// A run is a large frame with the payloads of consecutive fragments of one knet message, followed by the header of the first of them.
// JavaScript handles it as one packet, and keeps the frame as the message's (core/totem/knet/assembly.ts).

namespace chorale {

/** A received datagram, or a run of knet fragments. */
struct Received {
  int32_t frame;
  int32_t length;
  int32_t source;
  int32_t socket;
  /** For a run, the payload length of each fragment but a message's last; otherwise 0. */
  int32_t fragmentBytes = 0;
};

/** If `packet` is the next fragment of `run`, appends it, releases its frame and returns true. */
bool ExtendRun(Arena& arena, Received* run, const Received& packet);

/** Turns `packet` into a run if it is a fragment that others may follow, and enough large frames are free. */
void BeginRun(Arena& arena, Received* packet);

}  // namespace chorale
