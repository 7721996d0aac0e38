#include "alarm.h"

#include <memory>

#include "../callback.h"
#include "../count_method.h"

namespace chorale {

void Alarm::Define(Napi::Env env, Napi::Object exports) {
  exports.Set("Alarm", DefineClass(env, "Alarm",
                                   {
                                       PropertyDescriptor(CountMethod<Alarm, &Alarm::Set>("set")),
                                       PropertyDescriptor(CountMethod<Alarm, &Alarm::KeepAlive>("keepAlive")),
                                   }));
}

Alarm::Alarm(const Napi::CallbackInfo& info) : Napi::ObjectWrap<Alarm>(info) {
  Napi::Env env = info.Env();
  if (info.Length() != 1 || !info[0].IsFunction()) throw Napi::TypeError::New(env, "Alarm(onRing) takes a function.");
  uv_loop_t* loop = nullptr;
  if (napi_get_uv_event_loop(env, &loop) != napi_ok) throw Napi::Error::New(env, "There is no event loop.");
  auto handle = std::make_unique<Handle>();
  const auto cleanUp = [](napi_async_cleanup_hook_handle, void* data) {
    if (Alarm* owner = static_cast<Handle*>(data)->owner; owner != nullptr) owner->Close();
  };
  if (napi_add_async_cleanup_hook(env, cleanUp, handle.get(), &handle->hook) != napi_ok)
    throw Napi::Error::New(env, "The environment is ending.");
  uv_timer_init(loop, &handle->timer);
  handle->timer.data = handle.get();
  handle->owner = this;
  handle_ = handle.release();
  onRing_ = Napi::Persistent(info[0].As<Napi::Function>());
  Ref();
}

Alarm::~Alarm() { Close(); }

void Alarm::Set(uint32_t milliseconds) {
  if (handle_ == nullptr) return;
  uv_update_time(handle_->timer.loop);
  uv_timer_start(&handle_->timer, Ring, milliseconds, 0);
}

void Alarm::KeepAlive(uint32_t users) {
  if (handle_ != nullptr) (users != 0 ? uv_ref : uv_unref)(reinterpret_cast<uv_handle_t*>(&handle_->timer));
}

void Alarm::Ring(uv_timer_t* timer) {
  Alarm* owner = static_cast<Handle*>(timer->data)->owner;
  Napi::HandleScope scope(owner->Env());
  CallBack(owner->Env(), owner->Value(), owner->onRing_, 0);
}

void Alarm::Close() {
  if (handle_ == nullptr) return;
  handle_->owner = nullptr;
  uv_close(reinterpret_cast<uv_handle_t*>(&handle_->timer), [](uv_handle_t* closed) {
    auto* handle = static_cast<Handle*>(closed->data);
    napi_remove_async_cleanup_hook(handle->hook);
    delete handle;
  });
  handle_ = nullptr;
}

}  // namespace chorale
