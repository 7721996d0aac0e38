#include "busy_poll.h"

#include <sched.h>
#include <time.h>
#include <uv.h>

#include <algorithm>

#include "../counters.h"
#include "../process/cpus.h"

namespace chorale {

namespace {

constexpr uint64_t kMillisecond = 1'000'000;
/** Interval between checks for CPU contention. */
constexpr uint64_t kCheckEvery = 2 * kMillisecond;
/** A polling thread that gets less than this share of a CPU is competing with threads that have work. */
constexpr double kMinShare = 0.2;
/** The backoff doubles at each check that finds contention, and halves at each check that does not. */
constexpr uint64_t kMinBackoff = 2 * kMillisecond;
constexpr uint64_t kMaxBackoff = 1280 * kMillisecond;
/** Yields are limited, because each puts this thread behind the others, even when the next frame has arrived. */
constexpr int kPollsBetweenYields = 4;
/** A real-time process that never sleeps starves the kernel threads on its CPU. */
constexpr uint64_t kMaxAwake = 10 * kMillisecond;

/** This thread's CPU time in nanoseconds. */
uint64_t CpuTime() {
  timespec time;
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return 1000 * kMillisecond * time.tv_sec + time.tv_nsec;
}

}  // namespace

BusyPoll::BusyPoll(uint64_t limit, double* counters) : maxPoll_(limit), counters_(counters) {}

void BusyPoll::Arrived() {
  if (maxPoll_ > 0) prompt_ = uv_hrtime() - handledAt_ <= maxPoll_;
}

void BusyPoll::Handled(bool expectsMore) {
  expectsMore_ = expectsMore;
  if (maxPoll_ > 0) handledAt_ = uv_hrtime();
}

int BusyPoll::Wait(int epoll, epoll_event* events, int limit, int timeout, PollSource* source) {
  const uint64_t began = maxPoll_ > 0 ? uv_hrtime() : 0;
  if (maxPoll_ > 0 && ShouldPoll(began)) {
    counters_[kPolls]++;
    const uint64_t until = handledAt_ + maxPoll_;
    const uint64_t due = timeout < 0 ? UINT64_MAX : began + kMillisecond * timeout;
    int polls = 0;
    for (uint64_t now = began; now < until; now = uv_hrtime()) {
      if (now - checkedAt_ >= kCheckEvery && IsCpuContended(now)) {
        counters_[kPollsGivenUp]++;
        backoff_ = std::clamp(2 * backoff_, kMinBackoff, kMaxBackoff);
        backoffUntil_ = now + backoff_;
        break;
      }
      if (source != nullptr && source->Poll()) {
        counters_[kPollsRewarded]++;
        return 0;
      }
      const int ready = epoll_wait(epoll, events, limit, 0);
      if (ready > 0) counters_[kPollsRewarded]++;
      if (ready != 0 || now >= due) return ready;
      if (++polls % kPollsBetweenYields == 0) sched_yield();
    }
  }
  if (source != nullptr && source->PollBeforeSleep()) return 0;
  awake_ = false;
  return epoll_wait(epoll, events, limit, timeout);
}

bool BusyPoll::ShouldPoll(uint64_t now) {
  if (!expectsMore_ || !prompt_ || now < backoffUntil_) return false;
  if (!awake_) {
    awake_ = true;
    awakeSince_ = checkedAt_ = now;
    usedBefore_ = CpuTime();
  }
  return true;
}

/** Whether other threads have competed for the CPU since the last check. */
bool BusyPoll::IsCpuContended(uint64_t now) {
  const uint64_t used = CpuTime();
  const double share = static_cast<double>(used - usedBefore_) / static_cast<double>(now - checkedAt_);
  usedBefore_ = used;
  checkedAt_ = now;
  if (share < kMinShare || StarvesOthers(now)) return true;
  backoff_ /= 2;
  return false;
}

/**
 * At real-time priority a yield does not let ordinary threads run. So one CPU must stay free for threads that wake up, and this one
 * must be released periodically.
 */
bool BusyPoll::StarvesOthers(uint64_t now) {
  const int policy = sched_getscheduler(0);
  if (policy != SCHED_RR && policy != SCHED_FIFO) return false;
  return now - awakeSince_ > kMaxAwake || AreAllCpusBusy(true);
}

}  // namespace chorale
