#include <memory>

#include "../loop_handles.h"

namespace chorale {

/**
 * An event loop timer that can be postponed; a postponed Node.js timer still wakes the process at its original time. It lives as long
 * as its thread. core/platform/native.ts describes the interface.
 */
class Alarm : public Wrapped<Alarm> {
 public:
  explicit Alarm(const Napi::CallbackInfo& info) : Wrapped(info) {
    handles_ = std::make_unique<LoopHandles>(info.Env(), this, [this] { handles_.reset(); });
    timer_ = handles_->Add(uv_timer_init);
    onRing_ = Napi::Persistent(Argument<Napi::Function>(info[0]));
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
    self->CallBack(self->onRing_, 0);
  }

  std::unique_ptr<LoopHandles> handles_;
  uv_timer_t* timer_;
  Napi::FunctionReference onRing_;
};

static const Exports kAlarmExports([](Napi::Object exports) {
  Alarm::ExportClass(exports, "Alarm", {
    Method<&Alarm::Set>("set"),
    Method<&Alarm::KeepAlive>("keepAlive"),
  });
});

}  // namespace chorale
