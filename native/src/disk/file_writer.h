#pragma once

#include <napi.h>
#include <uv.h>

#include <cstdint>

namespace chorale {

/**
 * A thread that performs one write at a time. libuv's pool would hand each write to the thread that has slept longest, behind name
 * lookups and other slow work. It lives as long as the thread that created it. core/platform/native.ts describes the interface.
 */
class FileWriter : public Napi::ObjectWrap<FileWriter> {
 public:
  static void Define(Napi::Env env, Napi::Object exports);
  explicit FileWriter(const Napi::CallbackInfo& info);
  ~FileWriter() override;

 private:
  /** Lives until libuv's close callback, and may outlive this object. */
  struct Job {
    uv_async_t completed;
    uv_sem_t submitted;
    uv_thread_t thread;
    napi_async_cleanup_hook_handle hook;
    FileWriter* owner;
    const uint8_t* bytes;
    int fd;
    uint32_t length;
    int64_t offset;
    int32_t result;
    bool isEnding;
  };

  void Write(const Napi::CallbackInfo& info);
  void Close();
  static void Run(void* data);
  static void Completed(uv_async_t* handle);

  Job* job_ = nullptr;
  size_t capacity_ = 0;
  bool isBusy_ = false;
  Napi::ObjectReference buffer_;
  Napi::FunctionReference onWritten_;
};

}  // namespace chorale
