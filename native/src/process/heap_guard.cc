#include <dlfcn.h>
#include <malloc.h>
#include <pthread.h>
#include <signal.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <cstdlib>

#include "../binding.h"

namespace chorale {

namespace {

/** Above V8's largest object. Node.js grants 16 MiB, so that a growing array or Map aborts the process. */
constexpr size_t kHeadroomBytes = size_t{2} << 30;
constexpr int kMaxWaitMs = 5000;
constexpr uint8_t kFull = 1;
constexpr uint8_t kFatal = 3;

/** A thread's first use of a `thread_local` allocates, so the signal handler would deadlock after an abort within malloc. */
pthread_key_t flagKey;
const bool hasFlagKey = pthread_key_create(&flagKey, nullptr) == 0;

uint8_t* ThreadFlag() { return static_cast<uint8_t*>(pthread_getspecific(flagKey)); }

size_t OnFullHeap(void*, size_t limit, size_t) {
  uint8_t* const flag = ThreadFlag();
  uint8_t clear = 0;
  if (flag != nullptr && __atomic_compare_exchange_n(flag, &clear, kFull, false, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST)) {
    // Only Node.js can end a thread safely, so this one waits for its parent to do that.
    for (int ms = 0; ms < kMaxWaitMs && __atomic_load_n(flag, __ATOMIC_SEQ_CST) == kFull; ms++) usleep(1000);
  }
  return limit + kHeadroomBytes;
}

constexpr int kFatalSignals[] = {SIGTRAP, SIGABRT, SIGSEGV, SIGILL, SIGFPE};
constexpr size_t kSignalStackBytes = 64 * 1024;

struct sigaction previous[NSIG];
/** WebAssembly checks its bounds with SIGSEGV, which V8 turns into an exception. */
bool (*handleWasmTrap)(int, siginfo_t*, void*) = nullptr;

/** Takes and releases the locks of malloc. */
void ProbeMalloc() {
#if __GLIBC__ == 2 && __GLIBC_MINOR__ >= 33
  mallinfo2();
#elif defined(__GLIBC__)
  mallinfo();
#else
  // musl has one lock.
  void* volatile block = malloc(1);
  free(block);
#endif
}

/**
 * A thread that has failed within malloc keeps a lock that fork() and the other threads need, so the event loop would hang sooner or
 * later. The probe then never returns, and a timer aborts the process. These are system calls, because timer_create() may allocate.
 */
void AbortIfMallocIsLocked() {
  sigevent event{};
  event.sigev_notify = SIGEV_SIGNAL;
  event.sigev_signo = SIGABRT;
  const itimerspec limit{{0, 0}, {kMaxWaitMs / 1000, 0}};
  int timer;
  if (syscall(SYS_timer_create, CLOCK_MONOTONIC, &event, &timer) != 0) return;
  syscall(SYS_timer_settime, timer, 0, &limit, nullptr);
  ProbeMalloc();
  syscall(SYS_timer_delete, timer);
}

/**
 * V8 traps after a fatal error, such as an array that is too long, and Node.js aborts after a failed assertion or faults after a bug.
 * That would end the daemon, and then each node that repeats the call. The thread cannot be unwound, so it stays here.
 */
void OnTrap(int number, siginfo_t* info, void* context) {
  if (number == SIGSEGV && handleWasmTrap(number, info, context)) return;
  uint8_t* const flag = ThreadFlag();
  // A signal from kill(), as from systemd's watchdog, is meant for the process.
  if (flag == nullptr || info->si_code == SI_USER || info->si_code == SI_QUEUE || info->si_code == SI_TIMER) {
    sigaction(number, &previous[number], nullptr);
    // A faulting instruction runs again, so that the previous handler gets its address.
    if (number == SIGTRAP || info->si_code <= 0) raise(number);
    return;
  }
  AbortIfMallocIsLocked();
  __atomic_store_n(flag, kFatal, __ATOMIC_SEQ_CST);
  for (;;) pause();
}

bool CatchTraps() {
  struct sigaction action {};
  action.sa_sigaction = OnTrap;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  sigfillset(&action.sa_mask);
  handleWasmTrap =
      reinterpret_cast<decltype(handleWasmTrap)>(dlsym(RTLD_DEFAULT, "_ZN2v829TryHandleWebAssemblyTrapPosixEiP9siginfo_tPv"));
  for (const int number : kFatalSignals) {
    if (number == SIGSEGV && handleWasmTrap == nullptr) continue;
    if (sigaction(number, &action, &previous[number]) != 0) return false;
  }
  return true;
}

/** After a recursion in native code, the thread's own stack has no room for the handler. */
void UseSignalStack(Napi::Env env) {
  stack_t own{}, before{};
  own.ss_sp = new char[kSignalStackBytes];
  own.ss_size = kSignalStackBytes;
  before.ss_flags = SS_DISABLE;
  sigaltstack(&own, &before);
  env.AddCleanupHook([own, before] {
    if (sigaltstack(&before, nullptr) == 0) delete[] static_cast<char*>(own.ss_sp);
  });
}

/** `guardHeap(flag)`. Node-API has no such hook. V8's functions are looked up, so that one addon loads in every Node.js. */
bool GuardHeap(Napi::Env env, Napi::Uint8Array memory) {
  using Current = void* (*)();
  using AddCallback = void (*)(void*, decltype(&OnFullHeap), void*);
  const auto current = reinterpret_cast<Current>(dlsym(RTLD_DEFAULT, "_ZN2v87Isolate10GetCurrentEv"));
  const auto add = reinterpret_cast<AddCallback>(dlsym(RTLD_DEFAULT, "_ZN2v87Isolate24AddNearHeapLimitCallbackEPFmPvmmES1_"));
  if (current == nullptr || add == nullptr || !hasFlagKey || memory.ElementLength() == 0) return false;
  if (ThreadFlag() != nullptr || pthread_setspecific(flagKey, memory.Data()) != 0) return false;
  env.AddCleanupHook([kept = new Napi::Reference<Napi::Uint8Array>(Napi::Persistent(memory))] {
    pthread_setspecific(flagKey, nullptr);
    delete kept;
  });
  add(current(), OnFullHeap, nullptr);
  UseSignalStack(env);
  static const bool catchesTraps = CatchTraps();
  return catchesTraps;
}

}  // namespace

static const Exports kHeapGuardExports([](Napi::Object exports) { Export<GuardHeap>(exports, "guardHeap"); });

}  // namespace chorale
