#pragma once

#include <sys/eventfd.h>

#include <atomic>
#include <cstdint>

#include "../job_thread.h"
#include "../owned_fd.h"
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
  /** `wakeFd` is an eventfd. Throws if the thread cannot be created. */
  SemaphoreWaiter(Napi::Env env, const Semaphore& semaphore, int wakeFd)
      : semaphore_(semaphore), thread_(env, "to wait for a semaphore", [this, wakeFd] { Wait(wakeFd); }) {}

  ~SemaphoreWaiter() {
    ending_ = true;
    // The thread may be waiting for the peer.
    semaphore_.Interrupt();
  }

  /** Starts a wait for one more unit. */
  void Begin() { thread_.Begin(); }
  /** Whether a unit has been taken since the last call. */
  bool Taken() { return taken_.exchange(false, std::memory_order_acquire); }

 private:
  void Wait(int wakeFd) {
    while (!ending_ && !semaphore_.Wait()) continue;
    if (ending_) return;
    taken_.store(true, std::memory_order_release);
    eventfd_write(wakeFd, 1);
  }

  const Semaphore semaphore_;
  std::atomic<bool> ending_{false};
  std::atomic<bool> taken_{false};
  /** Last, so that it ends first. */
  JobThread thread_;
};

enum class IpcSocketKind { kListening, kStream, kDatagram };

/** One socket of an IpcPoller. */
struct IpcSocket {
  int32_t number = -1;
  OwnedFd fd;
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
  std::unique_ptr<SemaphoreWaiter> waiter;
};

}  // namespace chorale
