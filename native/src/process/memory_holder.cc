// The child process chorale-memory. Other nodes, clients and the process helper learn of a killed daemon when its sockets close. Linux
// closes them only after each of its threads has had a CPU, and after it has freed the memory, unless another process still uses that.
// The child shares the daemon's memory, and removes both delays.
#include "memory_holder.h"

#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdlib>

#include "../binding.h"
#include "../owned_fd.h"

namespace chorale {

namespace {

/** close_range(2), which older headers lack. The number is the same on all architectures. */
constexpr long kCloseRange = 436;
/** Freeing a large memory takes a CPU, so it waits until a failover on the same machine is over. */
constexpr timespec kLinger{0, 300'000'000};
constexpr timespec kPassInterval{0, 2'000'000};
/** A thread that waits for a disk cannot end at any priority. */
constexpr int kMaxPasses = 50;

/** The child reads this state in the memory that it shares with the daemon. */
struct Holder {
  pid_t daemon = 0, child = 0;
  /** `daemonEnded` is a pipe whose other end the daemon keeps open. `mainThreadEnded` is a signalfd for `signal`. */
  int daemonEnded = -1, mainThreadEnded = -1, signal = 0;
  /** The threads to raise, if any. */
  const ThreadList* threads = nullptr;
  Scheduling ring;
  /** The child's descriptors in ascending order, with -1 for those that it lacks. */
  std::array<int, 3> kept{};
  std::atomic<bool> isLarge{false};
  alignas(16) char stack[32 * 1024];
} holder;

void RaiseThreadsAfterMainThread() {
  syscall(SYS_prctl, PR_SET_PDEATHSIG, holder.signal, 0L, 0L, 0L);
  if (syscall(SYS_getppid) != holder.daemon) return;
  signalfd_siginfo signal;
  syscall(SYS_read, holder.mainThreadEnded, &signal, sizeof signal);
  // Linux can skip a thread while others leave the list.
  pollfd ended{holder.daemonEnded, POLLIN, 0};
  for (int passes = 0; passes < kMaxPasses; passes++) {
    holder.threads->ForEach([](pid_t thread) {
      // The id of a thread that has ended may belong to another process.
      if (syscall(SYS_tgkill, holder.daemon, thread, 0) == 0) holder.ring.Apply(thread);
    });
    // libc's poll would use the main thread's cancellation state.
    if (timespec interval = kPassInterval; syscall(SYS_ppoll, &ended, 1L, &interval, nullptr, 0L) != 0) break;
  }
  Scheduling().Apply(0);
}

/** Shares the caller's thread-local storage. So while that thread lives, it makes only plain system calls that cannot set errno. */
__attribute__((no_sanitize("address", "undefined"))) int Hold(void*) {
  int first = 0;
  for (const int kept : holder.kept) {
    if (kept > first) syscall(kCloseRange, first, kept - 1, 0U);
    first = kept + 1;
  }
  syscall(kCloseRange, first, ~0U, 0U);
  syscall(SYS_prctl, PR_SET_NAME, "chorale-memory", 0L, 0L, 0L);
  if (holder.threads != nullptr) RaiseThreadsAfterMainThread();
  char byte;
  syscall(SYS_read, holder.daemonEnded, &byte, 1L);
  if (holder.isLarge) syscall(SYS_nanosleep, &kLinger, nullptr);
  return 0;
}

/** After an orderly exit, systemd would find the child, and log that it has killed it. */
void EndHolderOfSmallDaemon() {
  if (holder.isLarge || getpid() != holder.daemon) return;
  holder.threads->ForEach([](pid_t thread) { holder.ring.Apply(thread); });
  kill(holder.child, SIGKILL);
  waitpid(holder.child, nullptr, __WCLONE);
}

bool StartHolder(const ThreadList* threads) {
  int ends[2];
  if (syscall(kCloseRange, ~0U, ~0U, 0U) != 0 || pipe2(ends, O_CLOEXEC) != 0) return false;
  OwnedFd readEnd(ends[0]), writeEnd(ends[1]), signals;
  holder.daemon = getpid();
  holder.threads = threads;
  holder.signal = SIGRTMAX;
  if (threads != nullptr) {
    sigset_t one;
    sigemptyset(&one);
    sigaddset(&one, holder.signal);
    signals.Reset(signalfd(-1, &one, SFD_CLOEXEC));
    if (signals < 0 || !holder.ring.Read(OwnThread())) return false;
  }
  holder.daemonEnded = readEnd;
  holder.mainThreadEnded = signals;
  holder.kept = {readEnd, signals, threads == nullptr ? -1 : threads->directory()};
  std::sort(holder.kept.begin(), holder.kept.end());
  // The child must run none of this process's signal handlers.
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  holder.child = clone(Hold, holder.stack + sizeof holder.stack, CLONE_VM, nullptr);
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (holder.child == -1) return false;
  if (threads != nullptr) holder.ring.Apply(holder.child);
  // This end stays open until this process ends.
  writeEnd.Release();
  return true;
}

/** `holdMemoryAtExit()`: has the child free this process's memory shortly after its end. Returns false if the system does not allow it. */
bool HoldMemoryAtExit() {
  holder.isLarge = true;
  return holder.child > 0 || StartHolder(nullptr);
}

}  // namespace

bool RaiseThreadsAtExit(const ThreadList& threads) {
  if (holder.child > 0 || !StartHolder(&threads)) return false;
  std::atexit(EndHolderOfSmallDaemon);
  return true;
}

static const Exports kMemoryHolderExports([](Napi::Object exports) { Export<HoldMemoryAtExit>(exports, "holdMemoryAtExit"); });

}  // namespace chorale
