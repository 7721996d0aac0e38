#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <memory>

#include "../job_thread.h"
#include "../loop_handles.h"

namespace chorale {

/**
 * A thread that performs one write at a time. libuv's pool would hand each write to the thread that has slept longest, behind name
 * lookups and other slow work. It lives as long as the thread that created it. core/platform/native.ts describes the interface.
 */
class FileWriter : public Wrapped<FileWriter> {
 public:
  explicit FileWriter(const Napi::CallbackInfo& info) : Wrapped(info) {
    Napi::Env env = info.Env();
    auto buffer = Argument<Napi::ArrayBuffer>(info[0]);
    bytes_ = buffer.Data();
    capacity_ = buffer.ByteLength();
    buffer_ = Napi::Persistent(info[0].As<Napi::Object>());
    onWritten_ = Napi::Persistent(Argument<Napi::Function>(info[1]));
    handles_ = std::make_unique<LoopHandles>(env, this, [this] { Close(); });
    completed_ = handles_->Add(uv_async_init, Completed);
    handles_->KeepAlive(false);
    Ref();
    thread_.emplace(env, "to write a file", [this] { Run(); });
  }

  ~FileWriter() override { Close(); }

  void Write(int fd, uint32_t length, int64_t offset) {
    if (length > capacity_) throw Napi::RangeError::New(Env(), "The write is longer than the buffer.");
    if (isBusy_) throw Napi::Error::New(Env(), "A write is in progress.");
    if (!handles_) return;
    fd_ = fd;
    length_ = length;
    offset_ = offset;
    isBusy_ = true;
    handles_->KeepAlive(true);
    thread_->Begin();
  }

 private:
  void Run() {
    ssize_t written;
    do written = pwrite(fd_, bytes_, length_, offset_);
    while (written == -1 && errno == EINTR);
    result_ = written == -1 ? -errno : static_cast<int32_t>(written);
    uv_async_send(completed_);
  }

  static void Completed(uv_async_t* handle) {
    auto* self = static_cast<FileWriter*>(handle->data);
    self->isBusy_ = false;
    self->handles_->KeepAlive(false);
    self->CallBack(self->onWritten_, self->result_);
  }

  /** Waits for a write in progress, as Node.js does for its own: the next owner of the files must not be overtaken by it. */
  void Close() {
    thread_.reset();
    handles_.reset();
  }

  std::unique_ptr<LoopHandles> handles_;
  Napi::ObjectReference buffer_;
  Napi::FunctionReference onWritten_;
  std::optional<JobThread> thread_;
  size_t capacity_;
  bool isBusy_ = false;

  // Shared with the thread.
  uv_async_t* completed_;
  const void* bytes_;
  int fd_;
  uint32_t length_;
  int64_t offset_;
  std::atomic<int32_t> result_{0};
};

static const Exports kFileWriterExports([](Napi::Object exports) {
  FileWriter::ExportClass(exports, "FileWriter", {Method<&FileWriter::Write>("write")});
});

}  // namespace chorale
