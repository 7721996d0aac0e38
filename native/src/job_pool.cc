#include "job_pool.h"

#include <signal.h>
#include <unistd.h>

#include <array>

#include "process/priority_guard.h"

namespace chorale {

namespace {

constexpr size_t kMaxThreads = 4;
/** The modules of the name service need more than a system call does. */
constexpr size_t kStackBytes = 1024 * 1024;

}  // namespace

JobPool& JobPool::Of(Napi::Env env, Kind kind) {
  using Pools = std::array<std::optional<JobPool>, kKinds>;
  if (env.GetInstanceData<Pools>() == nullptr) env.SetInstanceData(new Pools());
  auto& pool = (*env.GetInstanceData<Pools>())[kind];
  return pool ? *pool : pool.emplace(env);
}

JobPool::JobPool(Napi::Env env) : env_(env), handles_(std::make_unique<LoopHandles>(env, this, [this] { Close(); })) {
  completed_ = handles_->Add(uv_async_init, FinishJobs);
  handles_->KeepAlive(false);
  uv_sem_init(&queued_, 0);
}

void JobPool::Queue(std::unique_ptr<Job> job) {
  if (!handles_) return;
  if (unfinished_ >= threads_.size() && threads_.size() < kMaxThreads) {
    uv_thread_t thread;
    const uv_thread_options_t options{UV_THREAD_HAS_STACK_SIZE, kStackBytes};
    const int error = uv_thread_create_ex(&thread, &options, [](void* self) { static_cast<JobPool*>(self)->Work(); }, this);
    if (error == 0) SharePriorityWith(threads_.emplace_back(thread));
    else if (threads_.empty()) throw SystemError(env_, -error, "pthread_create", "for a blocking call");
  }
  if (unfinished_++ == 0) handles_->KeepAlive(true);
  {
    const std::lock_guard lock(mutex_);
    waiting_.push_back(std::move(job));
  }
  uv_sem_post(&queued_);
}

void JobPool::Own(int fd) {
  const std::lock_guard lock(mutex_);
  descriptors_.insert(fd);
}

void JobPool::Disown(int fd) {
  const std::lock_guard lock(mutex_);
  descriptors_.erase(fd);
}

void JobPool::Work() {
  sigset_t blocked;
  sigfillset(&blocked);
  pthread_sigmask(SIG_BLOCK, &blocked, nullptr);
  for (;;) {
    uv_sem_wait(&queued_);
    std::unique_lock lock(mutex_);
    if (isEnding_) return;
    std::unique_ptr<Job> job = std::move(waiting_.front());
    waiting_.pop_front();
    lock.unlock();
    job->Run();
    lock.lock();
    done_.push_back(std::move(job));
    lock.unlock();
    uv_async_send(completed_);
  }
}

void JobPool::FinishJobs(uv_async_t* handle) {
  auto* self = static_cast<JobPool*>(handle->data);
  std::deque<std::unique_ptr<Job>> done;
  {
    const std::lock_guard lock(self->mutex_);
    done.swap(self->done_);
  }
  self->unfinished_ -= done.size();
  if (self->unfinished_ == 0) self->handles_->KeepAlive(false);
  const Napi::HandleScope scope(self->env_);
  for (const auto& job : done) job->Finish();
}

/** Waits for the jobs in progress: a descriptor may hold a lock, whose next owner must not be overtaken by a write. */
void JobPool::Close() {
  if (!handles_) return;
  {
    const std::lock_guard lock(mutex_);
    isEnding_ = true;
  }
  for (size_t i = 0; i < threads_.size(); i++) uv_sem_post(&queued_);
  for (uv_thread_t& thread : threads_) uv_thread_join(&thread);
  uv_sem_destroy(&queued_);
  for (const int fd : descriptors_) close(fd);
  waiting_.clear();
  done_.clear();
  handles_.reset();
}

}  // namespace chorale
