#pragma once

#include <uv.h>

#include <atomic>
#include <cstdint>

#include "semaphore.h"

namespace chorale {

/** The readiness flags of a socket; IPC_READY of core/platform/native-ipc.ts. */
enum Ready : int32_t {
  kReadable = 1,
  kHungUp = 2,
  kWaited = 4,
  kWritable = 8,
};

/**
 * A thread that waits for a semaphore so that the event loop does not. It takes one unit for each `Begin` and then wakes
 * the loop.
 */
class SemaphoreWaiter {
 public:
  /** `wakeFd` is an eventfd. Returns null if the thread cannot be created. */
  static SemaphoreWaiter* Start(const Semaphore& semaphore, int wakeFd);
  /** Ends the thread and frees this. */
  void Stop();
  /** Starts a wait for one more unit. */
  void Begin();
  /** Whether a unit has been taken since the last call. */
  bool Taken() { return taken_.exchange(false, std::memory_order_acquire); }

 private:
  SemaphoreWaiter(const Semaphore& semaphore, int wakeFd);
  ~SemaphoreWaiter();
  void Run();

  const Semaphore semaphore_;
  const int wakeFd_;
  uv_thread_t thread_;
  sem_t begun_;
  std::atomic<bool> ending_{false};
  std::atomic<bool> taken_{false};
};

enum class IpcSocketKind { kListening, kStream, kDatagram };

/** One socket of an IpcPoller. */
struct IpcSocket {
  int32_t number = -1;
  int fd = -1;
  IpcSocketKind kind = IpcSocketKind::kStream;
  /** The socket's bytes are only wake-ups: they are read and discarded. */
  bool isWakeupOnly = false;
  bool hungUp = false;
  /** In order: posted together with a byte, posted alone, checked before JavaScript is woken, and awaited by a thread. */
  Semaphore loud;
  Semaphore quiet;
  Semaphore watched;
  Semaphore awaited;
  /** Bytes that the peer's buffer had no room for. */
  uint32_t owed = 0;
  SemaphoreWaiter* waiter = nullptr;
};

}  // namespace chorale
