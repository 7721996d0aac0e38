#pragma once

#include <napi.h>

#include <cstdint>
#include <memory>
#include <string>

namespace chorale {

/** A mapped file, guarded against truncation (fault_guard.h). */
class SharedMapping {
 public:
  /** Maps the first `bytes` of an open file. Returns null with errno set on failure, or if the process is close to its map limit. */
  static std::shared_ptr<SharedMapping> Map(int fd, size_t bytes);
  ~SharedMapping();
  SharedMapping(const SharedMapping&) = delete;
  SharedMapping& operator=(const SharedMapping&) = delete;

  uint8_t* data() const { return data_; }
  size_t mapped() const { return mapped_; }
  int place() const { return place_; }

 private:
  SharedMapping(uint8_t* data, size_t mapped, int place) : data_(data), mapped_(mapped), place_(place) {}
  uint8_t* const data_;
  const size_t mapped_;
  const int place_;
};

/** The JavaScript side of a mapped file: `new SharedMemory(path, bytes, options)` in core/platform/native-ipc.ts. */
class SharedMemory : public Napi::ObjectWrap<SharedMemory> {
 public:
  static void Define(Napi::Env env, Napi::Object exports);
  explicit SharedMemory(const Napi::CallbackInfo& info);
  ~SharedMemory() override;
  /** The mapping behind a JavaScript value, or null if it is closed. Throws if the value is not a SharedMemory. */
  static std::shared_ptr<SharedMapping> From(Napi::Value value);

 private:
  void RestoreCount();
  void Close(const Napi::CallbackInfo& info);
  void Discard(const Napi::CallbackInfo& info);
  void PostSemaphore(const Napi::CallbackInfo& info);
  Napi::Value TryWaitSemaphore(const Napi::CallbackInfo& info);
  Napi::Value SemaphoreValue(const Napi::CallbackInfo& info);
  void InitSemaphore(const Napi::CallbackInfo& info);

  std::shared_ptr<SharedMapping> mapping_;
  Napi::Reference<Napi::ArrayBuffer> buffer_;
  /** The bytes that were taken off V8's count of external memory. */
  int64_t uncounted_ = 0;
};

}  // namespace chorale
