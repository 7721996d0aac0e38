#pragma once

#include <napi.h>

#include <functional>

namespace chorale {

/** Watches a file descriptor in the event loop for the life of this object. Both callbacks may destroy it. */
class LoopWatch {
 public:
  /**
   * Calls `readable` when the descriptor is readable, and the optional `waiting` before the loop blocks. The watch keeps the process
   * alive only with `keepsAlive`. Throws.
   */
  LoopWatch(Napi::Env env, int fd, bool keepsAlive, std::function<void()> readable, std::function<void()> waiting = nullptr);
  ~LoopWatch();
  LoopWatch(const LoopWatch&) = delete;
  LoopWatch& operator=(const LoopWatch&) = delete;

  /** Calls `readable` in the next loop iteration, which then does not block. */
  void ScheduleCallback();

 private:
  struct Handles;
  Handles* handles_;
};

}  // namespace chorale
