#include <signal.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <memory>

#include "../loop_handles.h"

namespace chorale {

/**
 * A thread that performs one write at a time. libuv's pool would hand each write to the thread that has slept longest, behind name
 * lookups and other slow work. It lives as long as the thread that created it. core/platform/native.ts describes the interface.
 */
class FileWriter : public Napi::ObjectWrap<FileWriter> {
 public:
  explicit FileWriter(const Napi::CallbackInfo& info) : Napi::ObjectWrap<FileWriter>(info) {
    Napi::Env env = info.Env();
    if (info.Length() != 2 || !info[0].IsArrayBuffer() || !info[1].IsFunction())
      throw Napi::TypeError::New(env, "FileWriter(buffer, onWritten) takes an ArrayBuffer and a function.");
    auto buffer = info[0].As<Napi::ArrayBuffer>();
    bytes_ = buffer.Data();
    capacity_ = buffer.ByteLength();
    buffer_ = Napi::Persistent(info[0].As<Napi::Object>());
    onWritten_ = Napi::Persistent(info[1].As<Napi::Function>());
    handles_ = std::make_unique<LoopHandles>(env, this, [this] { Close(); });
    completed_ = handles_->Add(uv_async_init, Completed);
    handles_->KeepAlive(false);
    Ref();
    // The thread comes last: no destructor would end it if this constructor threw.
    uv_sem_init(&submitted_, 0);
    const uv_thread_options_t options{UV_THREAD_HAS_STACK_SIZE, kStackBytes};
    const auto run = [](void* self) { static_cast<FileWriter*>(self)->Run(); };
    if (const int error = uv_thread_create_ex(&thread_, &options, run, this); error != 0)
      throw Napi::Error::New(env, std::string("No thread can be started: ") + uv_strerror(error));
  }

  ~FileWriter() override { Close(); }

  void Write(const Napi::CallbackInfo& info) {
    const uint32_t length = info[1].As<Napi::Number>().Uint32Value();
    if (length > capacity_) throw Napi::RangeError::New(info.Env(), "The write is longer than the buffer.");
    if (isBusy_) throw Napi::Error::New(info.Env(), "A write is in progress.");
    if (!handles_) return;
    fd_ = info[0].As<Napi::Number>().Int32Value();
    length_ = length;
    offset_ = info[2].As<Napi::Number>().Int64Value();
    isBusy_ = true;
    handles_->KeepAlive(true);
    uv_sem_post(&submitted_);
  }

 private:
  /** A daemon may lock all of its memory, so the default of 8 MiB would be resident. */
  static constexpr size_t kStackBytes = 128 * 1024;

  void Run() {
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, nullptr);
    for (;;) {
      uv_sem_wait(&submitted_);
      if (isEnding_) return;
      ssize_t written;
      do written = pwrite(fd_, bytes_, length_, offset_);
      while (written == -1 && errno == EINTR);
      result_ = written == -1 ? -errno : static_cast<int32_t>(written);
      uv_async_send(completed_);
    }
  }

  static void Completed(uv_async_t* handle) {
    auto* self = static_cast<FileWriter*>(handle->data);
    self->isBusy_ = false;
    self->handles_->KeepAlive(false);
    Napi::HandleScope scope(self->Env());
    CallBack(self->Env(), self->Value(), self->onWritten_, self->result_);
  }

  /** Waits for a write in progress, as Node.js does for its own: the next owner of the files must not be overtaken by it. */
  void Close() {
    if (!handles_) return;
    isEnding_ = true;
    uv_sem_post(&submitted_);
    uv_thread_join(&thread_);
    uv_sem_destroy(&submitted_);
    handles_.reset();
  }

  std::unique_ptr<LoopHandles> handles_;
  Napi::ObjectReference buffer_;
  Napi::FunctionReference onWritten_;
  uv_thread_t thread_;
  size_t capacity_;
  bool isBusy_ = false;

  // Shared with the thread.
  uv_async_t* completed_;
  uv_sem_t submitted_;
  const void* bytes_;
  int fd_;
  uint32_t length_;
  int64_t offset_;
  std::atomic<int32_t> result_{0};
  std::atomic<bool> isEnding_{false};
};

void DefineFileWriter(Napi::Object exports) {
  const auto write = FileWriter::InstanceMethod<&FileWriter::Write>("write");
  exports.Set("FileWriter", FileWriter::DefineClass(exports.Env(), "FileWriter", {write}));
}

}  // namespace chorale
