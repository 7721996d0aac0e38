#pragma once

#include <deque>
#include <memory>
#include <mutex>
#include <set>
#include <vector>

#include "loop_handles.h"

namespace chorale {

/**
 * Threads for the blocking calls of one event loop. libuv has one pool for the whole process, which the program around an embedded
 * node may occupy for seconds. Threads are created on demand, and live as long as the loop.
 */
class JobPool {
 public:
  /** Each has its own pool, so that a silent name server delays no write, and a hanging disk no lookup. */
  enum Kind { kFiles, kNames, kRoutes, kKinds };

  struct Job {
    virtual ~Job() = default;
    /** On a thread of the pool. */
    virtual void Run() = 0;
    /** On the event loop, unless that ends first. It must not throw. */
    virtual void Finish() = 0;
  };

  static JobPool& Of(Napi::Env env, Kind kind);
  explicit JobPool(Napi::Env env);
  ~JobPool() { Close(); }

  /** Keeps the process alive until the job has finished. Throws if not even one thread can be created. */
  void Queue(std::unique_ptr<Job> job);
  /** The descriptor is closed when the loop ends, after the last job, unless `Disown` comes first. Any thread may call these. */
  void Own(int fd);
  void Disown(int fd);

 private:
  void Work();
  static void FinishJobs(uv_async_t* handle);
  void Close();

  const Napi::Env env_;
  std::unique_ptr<LoopHandles> handles_;
  uv_async_t* completed_;
  std::vector<uv_thread_t> threads_;
  size_t unfinished_ = 0;

  /** A std::condition_variable would need a newer C++ library than the rest of the addon. */
  uv_sem_t queued_;
  std::mutex mutex_;
  std::deque<std::unique_ptr<Job>> waiting_, done_;
  std::set<int> descriptors_;
  bool isEnding_ = false;
};

}  // namespace chorale
