#include "gathering.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cinttypes>
#include <cstdio>

namespace chorale {

namespace {

constexpr uint64_t kMillisecond = 1'000'000;
/** Of a rotation; and in milliseconds at most, which is less than anybody waits for a JOIN. */
constexpr uint64_t kPart = 4;
constexpr uint64_t kPauseMost = 20;
/** Shorter times say how a single burst went. */
constexpr uint64_t kAskEvery = 20 * kMillisecond;
/** Fewer frames at once are no load. */
constexpr int kBurst = 8;

}  // namespace

Gathering::Gathering(uv_loop_t* loop) : statistics_(open("/proc/thread-self/schedstat", O_RDONLY | O_CLOEXEC)) {
  uv_timer_init(loop, &timer);
}

Gathering::~Gathering() {
  if (statistics_ != -1) close(statistics_);
}

void Gathering::TokenCame() {
  const uint64_t now = uv_hrtime();
  rotation_ = now - tokenAt_;
  tokenAt_ = now;
}

uint64_t Gathering::PauseAfter(int frames) {
  const uint64_t now = uv_hrtime();
  const uint64_t pause = std::min(kPauseMost, std::max(rotation_, now - tokenAt_) / kPart / kMillisecond);
  // Short rotations are not worth the question.
  if (frames < kBurst || pause == 0) return 0;
  if (now - askedAt_ >= kAskEvery) {
    askedAt_ = now;
    waits_ = WaitsForProcessors();
  }
  return waits_ ? pause : 0;
}

/** Whether this thread has waited for a processor longer than it had one since it was last asked. */
bool Gathering::WaitsForProcessors() {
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
