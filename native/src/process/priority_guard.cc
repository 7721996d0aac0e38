// Priority inheritance for the locks and tasks of V8, libuv and the C library, which have none. See "Priorities" in native/README.md.
#include "priority_guard.h"

#include <pthread.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <list>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "../job_thread.h"
#include "../loop_handles.h"
#include "crash_priority.h"
#include "memory_holder.h"
#include "spare_cpu.h"
#include "threads.h"

namespace chorale {

namespace {

constexpr int64_t kMillisecond = 1'000'000;
/** One time slice of SCHED_RR: if all threads had one priority, a loop could wait this long behind each of them. */
constexpr int64_t kQuietInterval = 100 * kMillisecond;
/** The interval while a loop is at work, and in a daemon that is in use for `kAlertTime` after each millisecond that V8's threads have worked. */
constexpr int64_t kAlertInterval = 2 * kMillisecond;
constexpr int64_t kAlertTime = 50 * kMillisecond;
/** A loop that uses less of a CPU only passes the token on. */
constexpr int64_t kIdleLoadDivisor = 40;
/** Longer than the services' budget for a turn, so that an ordinary turn does not count. */
constexpr int64_t kOverloadTime = 10 * kMillisecond;
/** From Linux 6.12 on, a waking thread preempts one with a longer time slice. The shares of CPU time stay the same. */
constexpr int64_t kBackgroundSlice = 5 * kMillisecond;
/** A loop spins if it makes ten turns a millisecond without rest. */
constexpr int64_t kSpinWindow = kMillisecond, kSpinTurn = kMillisecond / 10;
/** A loop that makes room for V8 sleeps as long as it has just worked, up to this time. */
constexpr int64_t kMaxPause = 4 * kMillisecond;
/** An epoll_wait that returns sooner has not slept. */
constexpr int64_t kShortestSleep = 10'000;
/**
 * A ring in a flood still rests while other nodes have the token, but runs several times faster once its code is compiled. So V8's
 * threads are owed four times the CPU time that the main loop uses beyond a fifth of a CPU, up to an eighth of a CPU.
 * A host with a little spare time pays that by itself. A larger share would take the CPUs from the daemon's clients.
 */
constexpr int64_t kLightLoadDivisor = 5, kDebtFactor = 4, kMaxShareDivisor = 8;
constexpr int64_t kToleratedDebt = 20 * kMillisecond, kMaxDebt = 40 * kMillisecond;
constexpr size_t kMaxLoans = 2048;
constexpr char kJobThreadName[] = "ring-job";

int64_t MonotonicNs() { return static_cast<int64_t>(uv_hrtime()); }

/** An event loop that must not wait for a starved thread. */
struct GuardedLoop {
  uv_loop_t* loop = nullptr;
  const pid_t thread = OwnThread();
  /** The time spent in WaitForEvents. During a wait its start is subtracted, which makes the value negative. */
  std::atomic<int64_t> waited{0};

  /** Used by the loop's thread. */
  std::unique_ptr<LoopHandles> handles;
  int64_t windowAt = 0, windowIdleTime = 0, turns = 0;

  /** Used by the guard's thread. */
  int64_t sampledAt = MonotonicNs(), restedAt = sampledAt, idleTime = 0, cpuTime = 0;
  /** The CPU time that V8 is owed for the load since the previous sample. It is negative at a light load. */
  int64_t owedTime = 0;
  bool isAtWork = false, isBlocked = false, isInUse = false;
  /** The start of the period over which `isInUse` is measured. */
  int64_t periodAt = sampledAt, periodCpuTime = 0;

  int64_t IdleTime() const {
    const int64_t own = waited;
    return static_cast<int64_t>(uv_metrics_idle_time(loop)) + (own < 0 ? own + MonotonicNs() : own);
  }

  /** Call it once in each turn. Returns how long the loop should sleep if V8 has work. */
  int64_t PauseFor(bool isV8Starved) {
    const int64_t length = MonotonicNs() - windowAt;
    turns++;
    if (length < kSpinWindow) return 0;
    windowAt += length;
    const int64_t idleBefore = std::exchange(windowIdleTime, IdleTime());
    const int64_t rest = windowIdleTime - idleBefore;
    const bool isSpinning = std::exchange(turns, 0) >= length / kSpinTurn && rest < length / 10;
    return isSpinning || isV8Starved ? std::min(length - rest, kMaxPause) : 0;
  }

  void Sample(int64_t now, const ThreadList& threads) {
    const int64_t length = now - std::exchange(sampledAt, now), tenth = length / 10;
    const int64_t idleBefore = std::exchange(idleTime, IdleTime()), cpuBefore = std::exchange(cpuTime, CpuTimeOf(thread));
    owedTime = std::min(kDebtFactor * (cpuTime - cpuBefore - length / kLightLoadDivisor), length / kMaxShareDivisor);
    if (now - periodAt >= kQuietInterval)
      isInUse = cpuTime - std::exchange(periodCpuTime, cpuTime) > (now - std::exchange(periodAt, now)) / kIdleLoadDivisor;
    const bool hasRested = idleTime - idleBefore >= tenth;
    if (hasRested) restedAt = now;
    isAtWork = IdleTime() == idleTime;
    isBlocked = isAtWork && !hasRested && cpuTime - cpuBefore < tenth && !threads.IsRunnable(thread, false);
  }
};

thread_local GuardedLoop* ownLoop = nullptr;

/** libuv does not tell its threads' ids, so each gets a job that lasts until all have one. A thread that stays occupied is missing. */
std::vector<pid_t> PoolThreads(uv_loop_t* loop) {
  struct Barrier {
    std::vector<uv_work_t> jobs;
    std::vector<pid_t> arrived;
    std::mutex mutex;
    std::condition_variable changed;
    bool isOpen = false;
  };
  // A job may start after this function has returned.
  static Barrier& barrier = *new Barrier;
  const char* size = std::getenv("UV_THREADPOOL_SIZE");
  barrier.jobs.resize(size == nullptr ? 4 : std::clamp(static_cast<unsigned>(std::atoi(size)), 1u, 1024u));
  const auto arrive = [](uv_work_t*) {
    std::unique_lock lock(barrier.mutex);
    barrier.arrived.push_back(OwnThread());
    if (barrier.arrived.size() == barrier.jobs.size()) barrier.changed.notify_all();
    barrier.changed.wait_for(lock, std::chrono::seconds(1), [] { return barrier.isOpen; });
  };
  for (uv_work_t& job : barrier.jobs) uv_queue_work(loop, &job, arrive, nullptr);
  std::unique_lock lock(barrier.mutex);
  barrier.changed.wait_for(lock, std::chrono::milliseconds(500), [] { return barrier.arrived.size() == barrier.jobs.size(); });
  barrier.isOpen = true;
  barrier.changed.notify_all();
  return barrier.arrived;
}

/** Keeps V8's and libuv's threads at ordinary priority or below, and lends the main thread's while a guarded loop may be waiting for them. */
class PriorityGuard {
 public:
  /** If it throws, V8's threads keep their priority. The guard lives as long as the process. */
  PriorityGuard(Napi::Env env, uv_loop_t* loop) : threads_(env), threadsAtExit_(env) {
    loans_.reserve(kMaxLoans);
    const std::vector<pid_t> pool = PoolThreads(loop);
    // A process can inherit a priority that it may not set. It could then lower its threads, but never raise them again.
    if (Scheduling ring; pool.empty() || !(ring.Read(main_) && Scheduling().Apply(pool[0]) && ring.Apply(pool[0])))
      throw SystemError(env, pool.empty() ? EBUSY : errno, "sched_setattr", "of a thread in libuv's pool");
    // A thread can leave SCHED_IDLE only with the right to lower its nice value.
    mayUseIdlePolicy_ = Scheduling::WithNice(-1).Apply(pool[0]);
    thread_.emplace(env, "to guard the event loop's priority", [this] { Run(); });
    threads_.ForEach([&](pid_t thread) {
      if (thread == main_ || threads_.HasName(thread, kJobThreadName)) return;
      const bool isOfV8 = std::find(pool.begin(), pool.end(), thread) == pool.end();
      if (isOfV8) v8Threads_.push_back(thread);
      (isOfV8 ? OwnOfV8() : Scheduling()).Apply(thread);
    });
    // Without that child, a busy host would keep a killed daemon's threads in SCHED_IDLE, and so its sockets open, for seconds.
    if (!RaiseThreadsAtExit(threadsAtExit_)) mayUseIdlePolicy_ = false;
    RaiseThreadsAtCrash(threadsAtExit_);
    // From now on a thread or a process has the priority only if it is given to it, whoever starts it.
    if (Scheduling ring; ring.Read(main_)) ring.Apply(main_);
    thread_->Begin();
  }

  void AddOwnLoop(Napi::Env env) {
    const pid_t thread = OwnThread();
    std::list<GuardedLoop> added(1);
    LoopHandles& handles = *(added.front().handles = std::make_unique<LoopHandles>(env, this, [this] { RemoveOwnLoop(); }));
    uv_check_start(handles.Add(uv_check_init), [](uv_check_t* check) {
      auto* self = static_cast<PriorityGuard*>(check->data);
      const int64_t pause = ownLoop->PauseFor(self->isV8Starved_ && ownLoop->thread == self->main_);
      if (pause > 0) self->YieldToV8(pause);
    });
    handles.KeepAlive(false);
    ownLoop = &added.front();
    ownLoop->loop = handles.loop();
    const std::lock_guard lock(mutex_);
    // A thread may not have inherited the priority: see SetChildrenOrdinary.
    if (Scheduling ring; thread != main_ && ring.Read(main_)) {
      EndLoans([&](const Loan& loan) { return loan.thread == thread; });
      ring.Apply(thread);
    }
    loops_.splice(loops_.end(), added);
  }

 private:
  struct Loan {
    pid_t thread;
    Scheduling own;
    int64_t cpuTime;
  };

  void RemoveOwnLoop() {
    ownLoop->handles.reset();
    // Freed after the unlock, because the guard must not wait for the allocator.
    std::list<GuardedLoop> removed;
    const std::lock_guard lock(mutex_);
    removed.splice(removed.end(), loops_, std::find_if(loops_.begin(), loops_.end(), [](auto& loop) { return &loop == ownLoop; }));
    ownLoop = nullptr;
  }

  /**
   * V8 waits for concurrent marking by posting a task to the loop again and again. Without a spare CPU, that keeps both the marking and
   * the guard's thread from running, so the loop itself must make room. So must an overloaded loop whose code V8 cannot compile.
   */
  void YieldToV8(int64_t pause) {
    const std::lock_guard lock(mutex_);
    Scheduling ring;
    if (!ring.Read(main_) || !IsV8Runnable()) return;
    const bool hadLoans = !loans_.empty();
    for (const pid_t thread : v8Threads_) Lend(thread, Below(ring));
    const int64_t cpuBefore = V8CpuTime(), latest = MonotonicNs() + kMaxPause;
    // Daemons that share a CPU would otherwise spin in each other's pauses, so that none of their threads runs.
    do std::this_thread::sleep_for(std::chrono::nanoseconds(pause));
    while (V8CpuTime() == cpuBefore && MonotonicNs() + pause <= latest && IsV8Runnable());
    // The next loan begins with another thread, because the first may be compiling.
    std::rotate(v8Threads_.begin(), v8Threads_.begin() + 1, v8Threads_.end());
    if (!hadLoans) EndLoans([](const Loan&) { return true; });
    ownLoop->windowAt = MonotonicNs();
  }

  /** At the ring's own priority, each borrower could keep the lease thread from a CPU for a whole time slice. */
  static Scheduling Below(Scheduling ring) {
    if (ring.priority > 1) ring.priority--;
    return ring;
  }

  void Run() {
    for (;;) std::this_thread::sleep_for(std::chrono::nanoseconds(Review() ? kAlertInterval : kQuietInterval));
  }

  /** Returns whether the next review must come soon. */
  bool Review() {
    const std::lock_guard lock(mutex_);
    const int64_t now = MonotonicNs();
    bool isAtWork = false, isBlocked = false, isInUse = false;
    int64_t busyTime = 0;
    for (GuardedLoop& loop : loops_) {
      loop.Sample(now, threads_);
      if (loop.thread == main_) debt_ += loop.owedTime;
      isAtWork |= loop.isAtWork;
      isInUse |= loop.isInUse;
      isBlocked |= loop.isBlocked;
      busyTime = std::max(busyTime, now - loop.restedAt);
    }
    SampleV8(now);
    isV8Starved_ = debt_ == kMaxDebt;
    const bool needsV8 = isBlocked || busyTime >= kOverloadTime || debt_ > kToleratedDebt;
    // A thread that has run loses its loan and gets a new one, which queues it behind the others: one of those may hold the lock.
    EndLoans([&](const Loan& loan) { return isBlocked ? CpuTimeOf(loan.thread) != loan.cpuTime : !needsV8 || !IsOfV8(loan.thread); });
    if (Scheduling ring; needsV8 && ring.Read(main_)) {
      const Scheduling below = Below(ring);
      for (const pid_t thread : v8Threads_) Lend(thread, below);
      if (isBlocked) threads_.ForEach([&](pid_t thread) { Lend(thread, below); });
    }
    // A starved thread that holds a lock is runnable. So an idle daemon has nothing to watch while V8's threads sleep.
    if (now < alertUntil_ && !isInUse && !IsV8Runnable()) alertUntil_ = now;
    return isAtWork || needsV8 || now < alertUntil_ || spareCpu_.isWaiting();
  }

  int64_t V8CpuTime() const {
    int64_t cpuTime = 0;
    for (const pid_t thread : v8Threads_) cpuTime += CpuTimeOf(thread);
    return cpuTime;
  }

  void SampleV8(int64_t now) {
    const int64_t cpuTime = V8CpuTime();
    if (cpuTime / kMillisecond != v8CpuTime_ / kMillisecond) alertUntil_ = now + kAlertTime;
    debt_ = std::clamp(debt_ - (cpuTime - v8CpuTime_), -kMaxDebt, kMaxDebt);
    if (debt_ > kToleratedDebt && !IsV8Runnable()) debt_ = 0;
    if (mayUseIdlePolicy_) SetV8Idle(spareCpu_.Review(now, cpuTime - v8CpuTime_, [this] { return IsV8Runnable(); }));
    v8CpuTime_ = cpuTime;
  }

  /** The scheduling of a thread of V8 that has no loan. */
  Scheduling OwnOfV8() const {
    Scheduling own;
    own.policy = isV8Idle_ ? SCHED_IDLE : SCHED_OTHER;
    own.sliceNs = kBackgroundSlice;
    return own;
  }

  void SetV8Idle(bool isIdle) {
    if (std::exchange(isV8Idle_, isIdle) == isIdle) return;
    for (const pid_t thread : v8Threads_) {
      const auto loan = std::find_if(loans_.begin(), loans_.end(), [&](const Loan& one) { return one.thread == thread; });
      if (loan == loans_.end()) OwnOfV8().Apply(thread);
      else loan->own = OwnOfV8();
    }
  }

  bool IsV8Runnable() const {
    return std::any_of(v8Threads_.begin(), v8Threads_.end(), [&](pid_t thread) { return threads_.IsRunnable(thread, true); });
  }

  bool IsOfV8(pid_t thread) const { return std::find(v8Threads_.begin(), v8Threads_.end(), thread) != v8Threads_.end(); }

  void Lend(pid_t thread, const Scheduling& lent) {
    if (std::any_of(loans_.begin(), loans_.end(), [&](const Loan& loan) { return loan.thread == thread; })) return;
    Loan loan{thread, {}, CpuTimeOf(thread)};
    if (loan.cpuTime < 0 || loans_.size() == kMaxLoans) return;
    if (loan.own.Read(thread) && lent.IsAbove(loan.own) && lent.Apply(thread)) loans_.push_back(loan);
  }

  template <typename Predicate>
  void EndLoans(Predicate isDue) {
    const auto end = [&](const Loan& loan) {
      if (!isDue(loan)) return false;
      // The id of a thread that has ended may belong to another process.
      if (CpuTimeOf(loan.thread) >= 0) loan.own.Apply(loan.thread);
      return true;
    };
    loans_.erase(std::remove_if(loans_.begin(), loans_.end(), end), loans_.end());
  }

  /** A list has one position, so the guard's thread shares none. */
  const ThreadList threads_, threadsAtExit_;
  const pid_t main_ = OwnThread();
  std::vector<pid_t> v8Threads_;
  bool mayUseIdlePolicy_ = false;
  std::optional<JobThread> thread_;
  std::atomic<bool> isV8Starved_{false};

  std::mutex mutex_;
  std::list<GuardedLoop> loops_;
  std::vector<Loan> loans_;
  int64_t v8CpuTime_ = 0, alertUntil_ = 0, debt_ = 0;
  SpareCpuPolicy spareCpu_;
  bool isV8Idle_ = false;
};

std::atomic<PriorityGuard*> priorityGuard{nullptr};

uv_loop_t* EventLoopOf(Napi::Env env) {
  uv_loop_t* loop = nullptr;
  if (napi_get_uv_event_loop(env, &loop) != napi_ok) throw Napi::Error::New(env, "There is no event loop.");
  return loop;
}

void GuardEventLoop(Napi::Env env) {
  if (priorityGuard != nullptr && ownLoop == nullptr) priorityGuard.load()->AddOwnLoop(env);
}

bool LowerBackgroundThreads(Napi::Env env) {
  Scheduling own;
  if (!own.Read(OwnThread())) throw SystemError(env, errno, "sched_getattr", "of the main thread");
  static std::atomic<bool> wasTried{false};
  if (!own.IsAbove({}) || wasTried.exchange(true)) return false;
  priorityGuard = new PriorityGuard(env, EventLoopOf(env));
  GuardEventLoop(env);
  return true;
}

}  // namespace

void SharePriorityWith(uv_thread_t thread) {
  pthread_setname_np(thread, kJobThreadName);
  const pid_t id = IdOf(thread);
  if (Scheduling own; id > 0 && ownLoop != nullptr && own.Read(ownLoop->thread)) own.Apply(id);
}

int WaitForEvents(uv_loop_t* loop, epoll_event* events, int capacity, int timeoutMs) {
  GuardedLoop* const guarded = ownLoop;
  if (guarded == nullptr) return epoll_wait(uv_backend_fd(loop), events, capacity, timeoutMs);
  const int64_t before = guarded->waited, began = MonotonicNs();
  guarded->waited = before - began;
  const int ready = epoll_wait(uv_backend_fd(loop), events, capacity, timeoutMs);
  const int64_t length = MonotonicNs() - began;
  guarded->waited = before + (length < kShortestSleep ? 0 : length);
  return ready;
}

static const Exports kPriorityGuardExports([](Napi::Object exports) {
  Export<LowerBackgroundThreads>(exports, "lowerBackgroundThreads");
  Export<GuardEventLoop>(exports, "guardEventLoop");
});

}  // namespace chorale
