#pragma once

#include <signal.h>
#include <uv.h>

#include <atomic>
#include <functional>

#include "binding.h"
#include "process/priority_guard.h"

namespace chorale {

/** A thread that runs a blocking job once for each `Begin`, so that the event loop does not block. */
class JobThread {
 public:
  /** Throws if the thread cannot be created. */
  JobThread(Napi::Env env, const char* purpose, std::function<void()> job) : job_(std::move(job)) {
    uv_sem_init(&begun_, 0);
    const uv_thread_options_t options{UV_THREAD_HAS_STACK_SIZE, kStackBytes};
    const int error = uv_thread_create_ex(&thread_, &options, [](void* self) { static_cast<JobThread*>(self)->Run(); }, this);
    if (error != 0) throw SystemError(env, -error, "pthread_create", purpose);
    SharePriorityWith(thread_);
  }

  /** Waits for a job in progress. */
  ~JobThread() {
    isEnding_ = true;
    Begin();
    uv_thread_join(&thread_);
    uv_sem_destroy(&begun_);
  }

  void Begin() { uv_sem_post(&begun_); }

 private:
  /** A daemon may lock all of its memory, so the default of 8 MiB would be resident. */
  static constexpr size_t kStackBytes = 128 * 1024;

  void Run() {
    sigset_t blocked;
    sigfillset(&blocked);
    // A job may touch a truncated file (fault_guard.h).
    sigdelset(&blocked, SIGBUS);
    pthread_sigmask(SIG_BLOCK, &blocked, nullptr);
    for (uv_sem_wait(&begun_); !isEnding_; uv_sem_wait(&begun_)) job_();
  }

  const std::function<void()> job_;
  uv_thread_t thread_;
  uv_sem_t begun_;
  std::atomic<bool> isEnding_{false};
};

}  // namespace chorale
