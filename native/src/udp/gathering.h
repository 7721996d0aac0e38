#pragma once

#include <uv.h>

#include <cstdint>

namespace chorale {

/**
 * Lets the bursts of a ring gather where many nodes share few processors: each burst wakes all of them, and to be woken costs
 * more than a burst does. While the token is far away, messages are read four times a rotation instead; the token, which
 * comes on a socket of its own, is waited for as ever, and brings the rest.
 *
 * Only where this thread waits longer for a processor than it has one: else somebody would wait for a message for nothing.
 */
class Gathering {
 public:
  explicit Gathering(uv_loop_t* loop);
  /** After libuv has closed `timer`. */
  ~Gathering();
  Gathering(const Gathering&) = delete;
  Gathering& operator=(const Gathering&) = delete;

  void TokenCame();
  /** Milliseconds for which messages need not be read after so many frames have been; 0: they are read as they come. */
  uint64_t PauseAfter(int frames);

  uv_timer_t timer;

 private:
  bool WaitsForProcessors();

  /** /proc/thread-self/schedstat; -1 where the kernel has none. */
  int statistics_;
  uint64_t used_ = 0;
  uint64_t waited_ = 0;
  uint64_t tokenAt_ = 0;
  uint64_t rotation_ = 0;
  uint64_t askedAt_ = 0;
  bool waits_ = false;
};

}  // namespace chorale
