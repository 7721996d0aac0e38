#include <memory>

#include "../loop_handles.h"

namespace chorale {

/**
 * An event loop timer that can be postponed; a postponed Node.js timer still wakes the process at its original time. It lives as long
 * as its thread. core/platform/native.ts describes the interface.
 */
class Alarm : public Napi::ObjectWrap<Alarm> {
 public:
  explicit Alarm(const Napi::CallbackInfo& info) : Napi::ObjectWrap<Alarm>(info) {
    if (info.Length() != 1 || !info[0].IsFunction()) throw Napi::TypeError::New(info.Env(), "Alarm(onRing) takes a function.");
    handles_ = std::make_unique<LoopHandles>(info.Env(), this, [this] { handles_.reset(); });
    timer_ = handles_->Add(uv_timer_init);
    onRing_ = Napi::Persistent(info[0].As<Napi::Function>());
    Ref();
  }

  void Set(uint32_t milliseconds) {
    if (!handles_) return;
    uv_update_time(timer_->loop);
    uv_timer_start(timer_, Ring, milliseconds, 0);
  }

  void KeepAlive(uint32_t users) {
    if (handles_) handles_->KeepAlive(users != 0);
  }

 private:
  static void Ring(uv_timer_t* timer) {
    auto* self = static_cast<Alarm*>(timer->data);
    Napi::HandleScope scope(self->Env());
    CallBack(self->Env(), self->Value(), self->onRing_, 0);
  }

  std::unique_ptr<LoopHandles> handles_;
  uv_timer_t* timer_;
  Napi::FunctionReference onRing_;
};

void DefineAlarm(Napi::Object exports) {
  exports.Set("Alarm", Alarm::DefineClass(exports.Env(), "Alarm",
                                          {
                                              CountMethod<Alarm, &Alarm::Set>("set"),
                                              CountMethod<Alarm, &Alarm::KeepAlive>("keepAlive"),
                                          }));
}

}  // namespace chorale
