#include "busy_poll.h"

#include <fcntl.h>
#include <sched.h>
#include <time.h>
#include <unistd.h>
#include <uv.h>

#include <algorithm>
#include <cstdio>

#include "../counters.h"

namespace chorale {

namespace {

constexpr uint64_t kMillisecond = 1'000'000;
/** How often it is seen whether others need the processor. */
constexpr uint64_t kCheckEvery = 2 * kMillisecond;
/** Who gets less of a processor than this while it does not sleep takes it from others that work. */
constexpr double kShareLeast = 0.2;
/** Of so many nodes of one ring that look on one machine, each may; of more, others need the processor that looking takes. */
constexpr double kLookersMost = 2.4;
/** Rests double each time that the processor is needed, and halve each time that it is not. */
constexpr uint64_t kRestLeast = 2 * kMillisecond;
constexpr uint64_t kRestMost = 1280 * kMillisecond;
/** Each yield puts this thread behind the others, and so also when the next frame is there. */
constexpr int kLooksBetweenYields = 4;
/** A real-time process that never sleeps keeps the kernel's own threads from its processor. */
constexpr uint64_t kAwakeMost = 10 * kMillisecond;

/** What this thread has used, in nanoseconds. */
uint64_t ProcessorTime() {
  timespec time;
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return 1000 * kMillisecond * time.tv_sec + time.tv_nsec;
}

}  // namespace

BusyPoll::BusyPoll(uint64_t most, double* counters)
    : most_(most), counters_(counters), processors_(sysconf(_SC_NPROCESSORS_ONLN)) {}

BusyPoll::~BusyPoll() {
  if (load_ != -1) close(load_);
}

void BusyPoll::Arrived() {
  if (most_ > 0) prompt_ = uv_hrtime() - handledAt_ <= most_;
}

void BusyPoll::Handled(int32_t members) {
  members_ = members;
  if (most_ > 0) handledAt_ = uv_hrtime();
}

int BusyPoll::Wait(int epoll, epoll_event* events, int most, int timeout, Lookout* lookout) {
  const uint64_t began = most_ > 0 ? uv_hrtime() : 0;
  if (most_ > 0 && LooksFrom(began)) {
    counters_[kPolls]++;
    const uint64_t until = handledAt_ + most_;
    const uint64_t due = timeout < 0 ? UINT64_MAX : began + kMillisecond * timeout;
    int looks = 0;
    for (uint64_t now = began; now < until; now = uv_hrtime()) {
      if (now - checkedAt_ >= kCheckEvery && IsInTheWay(now)) {
        counters_[kPollsGivenUp]++;
        rest_ = std::clamp(2 * rest_, kRestLeast, kRestMost);
        restsUntil_ = now + rest_;
        break;
      }
      if (lookout != nullptr && lookout->Look()) {
        counters_[kPollsRewarded]++;
        return 0;
      }
      const int ready = epoll_wait(epoll, events, most, 0);
      if (ready > 0) counters_[kPollsRewarded]++;
      if (ready != 0 || now >= due) return ready;
      if (++looks % kLooksBetweenYields == 0) sched_yield();
    }
  }
  if (lookout != nullptr && lookout->LookLast()) return 0;
  awake_ = false;
  return epoll_wait(epoll, events, most, timeout);
}

/** Whether looking is worth it now. */
bool BusyPoll::LooksFrom(uint64_t now) {
  if (members_ <= 0 || !prompt_ || now < restsUntil_) return false;
  if (!awake_) {
    awake_ = true;
    awakeSince_ = checkedAt_ = now;
    usedBefore_ = ProcessorTime();
  }
  return true;
}

/** Whether others need the processor that was used since the last check. */
bool BusyPoll::IsInTheWay(uint64_t now) {
  const uint64_t used = ProcessorTime();
  const double share = static_cast<double>(used - usedBefore_) / static_cast<double>(now - checkedAt_);
  usedBefore_ = used;
  checkedAt_ = now;
  if (share < std::max(kShareLeast, 1 - kLookersMost / members_) || LeavesNoProcessor(now)) return true;
  rest_ /= 2;
  return false;
}

/**
 * A yield at real-time priority lets nobody of ordinary priority run: then a processor has to be left for whoever is woken,
 * and this one from time to time.
 */
bool BusyPoll::LeavesNoProcessor(uint64_t now) {
  const int policy = sched_getscheduler(0);
  if (policy != SCHED_RR && policy != SCHED_FIFO) return false;
  if (now - awakeSince_ > kAwakeMost) return true;
  if (load_ == -1) load_ = open("/proc/loadavg", O_RDONLY | O_CLOEXEC);
  char text[64];
  const ssize_t length = pread(load_, text, sizeof(text) - 1, 0);
  if (length <= 0) return true;
  text[length] = '\0';
  long ready = 0;
  return std::sscanf(text, "%*s %*s %*s %ld/", &ready) != 1 || ready >= processors_;
}

}  // namespace chorale
