#pragma once

#include <cstdint>

namespace chorale {

/**
 * Decides when V8's threads run as SCHED_IDLE. There they give way to a waking client at once, but a busy host starves them, and the
 * workers' garbage collections wait for them. So they have that policy only while they have lately worked, and have not lately starved.
 * An idle daemon thus has nothing to watch. All times are in nanoseconds.
 */
class SpareCpuPolicy {
 public:
  /** `used` is the threads' CPU time since the previous call. `isRunnable` is expensive. Returns whether they should use SCHED_IDLE. */
  template <typename IsRunnable>
  bool Review(int64_t now, int64_t used, IsRunnable isRunnable) {
    if (used > 0) spareUntil_ = now + kLinger;
    usedInWindow_ += used;
    if (!usesSpareCpu_ || now - windowAt_ >= kWindow) {
      const bool isWaiting = usesSpareCpu_ && usedInWindow_ < (now - windowAt_) / kStarvedDivisor && isRunnable();
      // One sample may find a task that has only just arrived.
      if (isWaiting && wasWaiting_) busyUntil_ = now + kBusyTime;
      wasWaiting_ = isWaiting;
      windowAt_ = now;
      usedInWindow_ = 0;
    }
    return usesSpareCpu_ = now < spareUntil_ && now >= busyUntil_;
  }

  /** Whether the threads may be starving, so that the next review must come soon. */
  bool isWaiting() const { return wasWaiting_; }

 private:
  static constexpr int64_t kWindow = 40'000'000, kLinger = 1'000'000'000, kBusyTime = 10'000'000'000;
  static constexpr int64_t kStarvedDivisor = 50;

  int64_t spareUntil_ = 0, busyUntil_ = 0, windowAt_ = 0, usedInWindow_ = 0;
  bool usesSpareCpu_ = false, wasWaiting_ = false;
};

}  // namespace chorale
