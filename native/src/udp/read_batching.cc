#include "read_batching.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cinttypes>
#include <cstdio>

namespace chorale {

namespace {

constexpr uint64_t kMillisecond = 1'000'000;
/** A pause is a quarter of a token rotation, and at most 20 ms, which is less than any JOIN timeout. */
constexpr uint64_t kPart = 4;
constexpr uint64_t kMaxPause = 20;
/** A shorter sampling interval would reflect only a single burst. */
constexpr uint64_t kAskEvery = 20 * kMillisecond;
/** A batch of fewer frames does not count as load. */
constexpr int kBurst = 8;

}  // namespace

ReadBatching::ReadBatching(uv_loop_t* loop) : statistics_(open("/proc/thread-self/schedstat", O_RDONLY | O_CLOEXEC)) {
  uv_timer_init(loop, &timer);
}

ReadBatching::~ReadBatching() {
  if (statistics_ != -1) close(statistics_);
}

void ReadBatching::TokenCame() {
  const uint64_t now = uv_hrtime();
  rotation_ = now - tokenAt_;
  tokenAt_ = now;
}

uint64_t ReadBatching::PauseAfter(int frames) {
  const uint64_t now = uv_hrtime();
  const uint64_t pause = std::min(kMaxPause, std::max(rotation_, now - tokenAt_) / kPart / kMillisecond);
  // Short rotations do not justify reading the scheduler statistics.
  if (frames < kBurst || pause == 0) return 0;
  if (now - askedAt_ >= kAskEvery) {
    askedAt_ = now;
    waits_ = WaitsForCpu();
  }
  return waits_ ? pause : 0;
}

/** Whether this thread has spent more time waiting for a CPU than running since the last call. */
bool ReadBatching::WaitsForCpu() {
  char text[64];
  const ssize_t length = statistics_ == -1 ? -1 : pread(statistics_, text, sizeof(text) - 1, 0);
  if (length <= 0) return false;
  text[length] = '\0';
  uint64_t used = 0;
  uint64_t waited = 0;
  if (std::sscanf(text, "%" SCNu64 " %" SCNu64, &used, &waited) != 2) return false;
  const bool waits = waited - waited_ > used - used_;
  used_ = used;
  waited_ = waited;
  return waits;
}

}  // namespace chorale
