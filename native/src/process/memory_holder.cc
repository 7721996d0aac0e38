#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <cstdint>

#include "../binding.h"

namespace chorale {

namespace {

/** close_range(2), which older headers lack. The number is the same on all architectures. */
constexpr long kCloseRange = 436;
/** Freeing the memory takes a CPU, so it waits until a failover on the same machine is over. */
constexpr timespec kLinger{0, 300'000'000};

alignas(16) char stack[16 * 1024];

/** Shares the caller's thread-local storage, so it makes only plain system calls that cannot fail and set errno. */
__attribute__((no_sanitize("address", "undefined"))) int Hold(void* argument) {
  const auto parentEnded = static_cast<unsigned>(reinterpret_cast<uintptr_t>(argument));
  if (parentEnded > 0) syscall(kCloseRange, 0U, parentEnded - 1, 0U);
  syscall(kCloseRange, parentEnded + 1, ~0U, 0U);
  syscall(SYS_prctl, PR_SET_NAME, "chorale-memory", 0L, 0L, 0L);
  char byte;
  syscall(SYS_read, parentEnded, &byte, 1L);
  syscall(SYS_nanosleep, &kLinger, nullptr);
  return 0;
}

/**
 * `holdMemoryAtExit()`: starts a child that shares this process's memory, does nothing, and ends shortly after it. Linux frees the
 * memory of an ending process before it closes its sockets, unless another process still uses that memory. Returns false if the system
 * does not allow it. Call it once.
 */
bool HoldMemoryAtExit() {
  int ends[2];
  if (syscall(kCloseRange, ~0U, ~0U, 0U) != 0 || pipe2(ends, O_CLOEXEC) != 0) return false;
  // The child must run none of this process's signal handlers.
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  const int child = clone(Hold, stack + sizeof(stack), CLONE_VM, reinterpret_cast<void*>(static_cast<uintptr_t>(ends[0])));
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  close(ends[0]);
  // The other end stays open until this process ends.
  if (child == -1) close(ends[1]);
  return child != -1;
}

}  // namespace

static const Exports kMemoryHolderExports([](Napi::Object exports) { Export<HoldMemoryAtExit>(exports, "holdMemoryAtExit"); });

}  // namespace chorale
