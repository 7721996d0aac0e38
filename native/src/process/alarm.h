#pragma once

#include <napi.h>
#include <uv.h>

namespace chorale {

/**
 * An event loop timer that can be postponed; a postponed Node.js timer still wakes the process at its original time. It lives as long
 * as its thread. core/platform/native.ts describes the interface.
 */
class Alarm : public Napi::ObjectWrap<Alarm> {
 public:
  static void Define(Napi::Env env, Napi::Object exports);
  explicit Alarm(const Napi::CallbackInfo& info);
  ~Alarm() override;

 private:
  /** Lives until libuv's close callback, and may outlive this object. */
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
