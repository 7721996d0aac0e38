#pragma once

#include <sys/epoll.h>

#include <cstdint>

namespace chorale {

/** What is looked at besides the events: a queue in memory, which makes an event only if it was asked to. */
class Lookout {
 public:
  virtual ~Lookout() = default;
  /** Whether something has come. */
  virtual bool Look() = 0;
  /** The same, before this thread sleeps: what comes from now on makes an event. */
  virtual bool LookLast() = 0;
};

/**
 * Looks for the next datagram, for a bounded time, instead of sleeping until it wakes the thread: to be woken costs more than
 * handling a token does, on this processor and on the sender's.
 *
 * It looks only while the last datagram came within the bound, the owner says that more are about to come, and nobody needs
 * the processor: others may run between two looks, and if they take too much of it, it rests.
 */
class BusyPoll {
 public:
  /** `most` is in nanoseconds; 0 never polls. Its counts go to `counters` (counters.h). */
  BusyPoll(uint64_t most, double* counters);
  ~BusyPoll();
  BusyPoll(const BusyPoll&) = delete;
  BusyPoll& operator=(const BusyPoll&) = delete;

  /** Datagrams are there. */
  void Arrived();
  /** They have been handled; more that matter are about to come from a ring of so many members. */
  void Handled(int32_t members);
  /**
   * epoll_wait, which sleeps only when looking is not worth it, or no longer. `timeout` is in milliseconds, -1 without end. 0 also if the
   * lookout saw something.
   */
  int Wait(int epoll, epoll_event* events, int most, int timeout, Lookout* lookout = nullptr);

 private:
  bool LooksFrom(uint64_t now);
  bool IsInTheWay(uint64_t now);
  bool LeavesNoProcessor(uint64_t now);

  const uint64_t most_;
  double* const counters_;
  const long processors_;
  /** /proc/loadavg, open while this process has real-time priority. */
  int load_ = -1;
  uint64_t handledAt_ = 0;
  bool prompt_ = false;
  int32_t members_ = 0;
  /** It has not slept since `awakeSince_`. */
  bool awake_ = false;
  uint64_t awakeSince_ = 0;
  uint64_t checkedAt_ = 0;
  uint64_t usedBefore_ = 0;
  uint64_t rest_ = 0;
  uint64_t restsUntil_ = 0;
};

}  // namespace chorale
