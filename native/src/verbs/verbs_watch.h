#pragma once

#include <napi.h>

#include <functional>

namespace chorale {

/** Looks at a file descriptor in the event loop, from its making to its end. Both functions may end it. */
class LoopWatch {
 public:
  /**
   * `readable` is called when the descriptor can be read, `waiting`, if it is given, before the loop waits for anything. Only one that
   * `keepsAlive` keeps the process from ending. Throws.
   */
  LoopWatch(Napi::Env env, int fd, bool keepsAlive, std::function<void()> readable, std::function<void()> waiting = nullptr);
  ~LoopWatch();
  LoopWatch(const LoopWatch&) = delete;
  LoopWatch& operator=(const LoopWatch&) = delete;

  /** Has `readable` called in the loop's next turn, which does not wait for anything. */
  void ComeBack();

 private:
  struct Handles;
  Handles* handles_;
};

}  // namespace chorale
