#include "crash_priority.h"

#include <signal.h>

#include <cerrno>

namespace chorale {

namespace {

constexpr int kCoreDumpSignals[] = {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGTRAP};

struct {
  const ThreadList* threads = nullptr;
  Scheduling ring;
  struct sigaction previous[NSIG];
} crash;

bool IsDefault(const struct sigaction& action) { return action.sa_handler == SIG_DFL; }

/** An earlier handler may repair the fault, as Node.js does for WebAssembly. If it gives up, it restores the default action. */
void OnCoreDumpSignal(int number, siginfo_t* info, void* context) {
  const int saved = errno;
  const struct sigaction& previous = crash.previous[number];
  if (IsDefault(previous)) {
    sigaction(number, &previous, nullptr);
    // A faulting instruction runs again, so that the core dump has its address.
    if (number == SIGTRAP || info->si_code <= 0) raise(number);
  } else if ((previous.sa_flags & SA_SIGINFO) != 0) {
    previous.sa_sigaction(number, info, context);
  } else {
    previous.sa_handler(number);
  }
  if (struct sigaction now; sigaction(number, nullptr, &now) == 0 && IsDefault(now))
    crash.threads->ForEach([](pid_t thread) { crash.ring.Apply(thread); });
  errno = saved;
}

}  // namespace

void RaiseThreadsAtCrash(const ThreadList& threads) {
  if (!crash.ring.Read(OwnThread())) return;
  crash.threads = &threads;
  struct sigaction action {};
  action.sa_sigaction = OnCoreDumpSignal;
  action.sa_flags = SA_SIGINFO | SA_RESTART | SA_ONSTACK;
  for (const int number : kCoreDumpSignals) {
    struct sigaction& previous = crash.previous[number];
    const bool isKnown = sigaction(number, nullptr, &previous) == 0;
    // A one-time handler relies on the kernel to restore the default action.
    if (isKnown && previous.sa_handler != SIG_IGN && (previous.sa_flags & SA_RESETHAND) == 0) sigaction(number, &action, nullptr);
  }
}

}  // namespace chorale
