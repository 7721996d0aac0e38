#pragma once

#include <napi.h>
#include <uv.h>

namespace chorale {

/**
 * A timer of the event loop that can be put off: one of Node's wakes the process at its first time all the same. It lasts as long as its
 * thread. What it offers is described in core/platform/native.ts.
 */
class Alarm : public Napi::ObjectWrap<Alarm> {
 public:
  static void Define(Napi::Env env, Napi::Object exports);
  explicit Alarm(const Napi::CallbackInfo& info);
  ~Alarm() override;

 private:
  /** Lives until libuv lets go, this object perhaps not. */
  struct Handle {
    uv_timer_t timer;
    Alarm* owner;
    napi_async_cleanup_hook_handle hook;
  };

  void Set(uint32_t milliseconds);
  void KeepAlive(uint32_t users);
  void Close();
  static void Ring(uv_timer_t* timer);

  Handle* handle_ = nullptr;
  Napi::FunctionReference onRing_;
};

}  // namespace chorale
