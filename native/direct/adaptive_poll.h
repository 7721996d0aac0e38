#pragma once

#include <algorithm>
#include <cstdint>

namespace chorale::direct {

/**
 * Decides whether to busy-poll briefly before sleeping, because a wake-up costs more than a short reply takes. Polling pays off while
 * packets arrive that fast. It is wasted when the peer or another process needs this CPU, so each miss doubles the number of skipped
 * polls.
 */
class AdaptivePoll {
 public:
  explicit AdaptivePoll(uint64_t limit) : maxPoll_(limit) {}

  /** Called when no packet is pending. Returns the time until which to poll. */
  uint64_t Begin(uint64_t now) {
    waitsSince_ = now;
    if (!isPrompt_ || maxPoll_ == 0) return now;
    isPrompt_ = false;
    if (skips_ > 0) {
      skips_--;
      return now;
    }
    isPolling_ = true;
    return now + maxPoll_;
  }
  void Came(uint64_t now) {
    isPrompt_ = now - waitsSince_ <= maxPoll_;
    if (isPolling_) pause_ /= 2;
    isPolling_ = false;
  }
  void Missed() {
    if (!isPolling_) return;
    isPolling_ = false;
    pause_ = std::clamp(2 * pause_, kMinPause, kMaxPause);
    skips_ = pause_;
  }

 private:
  static constexpr uint32_t kMinPause = 4;
  static constexpr uint32_t kMaxPause = 4096;

  const uint64_t maxPoll_;
  uint64_t waitsSince_ = 0;
  bool isPrompt_ = false;
  bool isPolling_ = false;
  uint32_t pause_ = 0;
  uint32_t skips_ = 0;
};

}  // namespace chorale::direct
