#pragma once

#include <cstdint>

namespace chorale {

/** A received datagram, or a run of knet fragments (knet_fragments.h). */
struct Received {
  int32_t frame;
  int32_t length;
  int32_t source;
  int32_t socket;
  /** For a run, the payload length of each fragment but a message's last; otherwise 0. */
  int32_t fragmentBytes = 0;
};

}  // namespace chorale
