#pragma once

#include <sys/epoll.h>

#include <cstdint>

namespace chorale {

/** A queue in memory that is polled besides the epoll events. It raises an event only when armed. */
class PollSource {
 public:
  virtual ~PollSource() = default;
  /** Whether something has arrived. */
  virtual bool Poll() = 0;
  /** Polls once more, and arms the queue so that later arrivals raise an event. */
  virtual bool PollBeforeSleep() = 0;
};

/**
 * Busy-polls for the next datagram for a bounded time, because a wake-up costs more than handling a token, on this CPU and on the
 * sender's.
 *
 * It polls only if the last datagram arrived within the bound, the owner expects more, and the CPU is not contended. It yields between
 * polls, and backs off if other threads use too much of the CPU.
 */
class BusyPoll {
 public:
  /** `limit` is the polling time in nanoseconds; 0 never polls. Statistics go to `counters` (counters.h). */
  BusyPoll(uint64_t limit, double* counters);
  BusyPoll(const BusyPoll&) = delete;
  BusyPoll& operator=(const BusyPoll&) = delete;

  /** Called when datagrams have arrived. */
  void Arrived();
  /** Called after they are handled. */
  void Handled(bool expectsMore);
  /**
   * Like epoll_wait, but busy-polls first when that pays off. `timeout` is in milliseconds, -1 for none. Also returns 0 if `source`
   * has data.
   */
  int Wait(int epoll, epoll_event* events, int limit, int timeout, PollSource* source = nullptr);

 private:
  bool ShouldPoll(uint64_t now);
  bool IsCpuContended(uint64_t now);
  bool StarvesOthers(uint64_t now);

  const uint64_t maxPoll_;
  double* const counters_;
  uint64_t handledAt_ = 0;
  bool prompt_ = false;
  bool expectsMore_ = false;
  /** The thread has not slept since `awakeSince_`. */
  bool awake_ = false;
  uint64_t awakeSince_ = 0;
  uint64_t checkedAt_ = 0;
  uint64_t usedBefore_ = 0;
  uint64_t backoff_ = 0;
  uint64_t backoffUntil_ = 0;
};

}  // namespace chorale
