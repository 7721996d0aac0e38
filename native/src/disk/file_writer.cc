#include "file_writer.h"

#include <signal.h>
#include <unistd.h>

#include <cerrno>
#include <memory>

#include "../callback.h"

namespace chorale {

namespace {

/** A daemon may lock all of its memory, so the default of 8 MiB would be resident. */
constexpr size_t kStackBytes = 128 * 1024;

}  // namespace

void FileWriter::Define(Napi::Env env, Napi::Object exports) {
  exports.Set("FileWriter", DefineClass(env, "FileWriter", {InstanceMethod<&FileWriter::Write>("write")}));
}

FileWriter::FileWriter(const Napi::CallbackInfo& info) : Napi::ObjectWrap<FileWriter>(info) {
  Napi::Env env = info.Env();
  if (info.Length() != 2 || !info[0].IsArrayBuffer() || !info[1].IsFunction())
    throw Napi::TypeError::New(env, "FileWriter(buffer, onWritten) takes an ArrayBuffer and a function.");
  uv_loop_t* loop = nullptr;
  if (napi_get_uv_event_loop(env, &loop) != napi_ok) throw Napi::Error::New(env, "There is no event loop.");
  auto buffer = info[0].As<Napi::ArrayBuffer>();
  auto job = std::make_unique<Job>();
  job->bytes = static_cast<const uint8_t*>(buffer.Data());
  const auto cleanUp = [](napi_async_cleanup_hook_handle, void* data) {
    if (FileWriter* owner = static_cast<Job*>(data)->owner; owner != nullptr) owner->Close();
  };
  if (napi_add_async_cleanup_hook(env, cleanUp, job.get(), &job->hook) != napi_ok)
    throw Napi::Error::New(env, "The environment is ending.");
  uv_sem_init(&job->submitted, 0);
  const uv_thread_options_t options{UV_THREAD_HAS_STACK_SIZE, kStackBytes};
  if (const int error = uv_thread_create_ex(&job->thread, &options, Run, job.get()); error != 0) {
    napi_remove_async_cleanup_hook(job->hook);
    throw Napi::Error::New(env, std::string("No thread can be started: ") + uv_strerror(error));
  }
  uv_async_init(loop, &job->completed, Completed);
  uv_unref(reinterpret_cast<uv_handle_t*>(&job->completed));
  job->completed.data = job.get();
  job->owner = this;
  job_ = job.release();
  capacity_ = buffer.ByteLength();
  buffer_ = Napi::Persistent(info[0].As<Napi::Object>());
  onWritten_ = Napi::Persistent(info[1].As<Napi::Function>());
  Ref();
}

FileWriter::~FileWriter() { Close(); }

void FileWriter::Write(const Napi::CallbackInfo& info) {
  const int fd = info[0].As<Napi::Number>().Int32Value();
  const uint32_t length = info[1].As<Napi::Number>().Uint32Value();
  const int64_t offset = info[2].As<Napi::Number>().Int64Value();
  if (length > capacity_) throw Napi::RangeError::New(info.Env(), "The write is longer than the buffer.");
  if (isBusy_) throw Napi::Error::New(info.Env(), "A write is in progress.");
  if (job_ == nullptr) return;
  job_->fd = fd;
  job_->length = length;
  job_->offset = offset;
  isBusy_ = true;
  uv_ref(reinterpret_cast<uv_handle_t*>(&job_->completed));
  uv_sem_post(&job_->submitted);
}

void FileWriter::Run(void* data) {
  sigset_t all;
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, nullptr);
  for (Job* job = static_cast<Job*>(data);;) {
    uv_sem_wait(&job->submitted);
    if (__atomic_load_n(&job->isEnding, __ATOMIC_ACQUIRE)) return;
    ssize_t written;
    do written = pwrite(job->fd, job->bytes, job->length, job->offset);
    while (written == -1 && errno == EINTR);
    __atomic_store_n(&job->result, written == -1 ? -errno : static_cast<int32_t>(written), __ATOMIC_RELEASE);
    uv_async_send(&job->completed);
  }
}

void FileWriter::Completed(uv_async_t* handle) {
  Job* job = static_cast<Job*>(handle->data);
  FileWriter* owner = job->owner;
  owner->isBusy_ = false;
  uv_unref(reinterpret_cast<uv_handle_t*>(handle));
  Napi::HandleScope scope(owner->Env());
  CallBack(owner->Env(), owner->Value(), owner->onWritten_, __atomic_load_n(&job->result, __ATOMIC_ACQUIRE));
}

/** Waits for a write in progress, as Node.js does for its own: the next owner of the files must not be overtaken by it. */
void FileWriter::Close() {
  if (job_ == nullptr) return;
  job_->owner = nullptr;
  __atomic_store_n(&job_->isEnding, true, __ATOMIC_RELEASE);
  uv_sem_post(&job_->submitted);
  uv_thread_join(&job_->thread);
  uv_sem_destroy(&job_->submitted);
  uv_close(reinterpret_cast<uv_handle_t*>(&job_->completed), [](uv_handle_t* closed) {
    auto* job = static_cast<Job*>(closed->data);
    napi_remove_async_cleanup_hook(job->hook);
    delete job;
  });
  job_ = nullptr;
}

}  // namespace chorale
