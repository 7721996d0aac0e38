#pragma once

#include <uv.h>

#include <cstdint>

namespace chorale {

/**
 * Batches reads where many nodes share few CPUs: each burst wakes all of them, and a wake-up costs more than the burst. While the
 * token is far away, messages are read only four times per rotation. The token has its own socket, still wakes the node at once, and
 * triggers a read of the rest.
 *
 * This applies only while the thread waits for a CPU longer than it runs; otherwise it would just add latency.
 */
class ReadBatching {
 public:
  explicit ReadBatching(uv_loop_t* loop);
  /** Must run after libuv has closed `timer`. */
  ~ReadBatching();
  ReadBatching(const ReadBatching&) = delete;
  ReadBatching& operator=(const ReadBatching&) = delete;

  void TokenCame();
  /** Milliseconds to pause reading after a batch of this many frames; 0 for no pause. */
  uint64_t PauseAfter(int frames);

  uv_timer_t timer;

 private:
  bool WaitsForCpu();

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
