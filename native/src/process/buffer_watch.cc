#include <algorithm>
#include <memory>

#include "../loop_handles.h"
#include "memory.h"

namespace chorale {

/** Calls a function before the event loop sleeps, if the thread's ArrayBuffers have grown. core/platform/native.ts describes the interface. */
class BufferWatch : public Wrapped<BufferWatch> {
 public:
  explicit BufferWatch(const Napi::CallbackInfo& info)
      : Wrapped(info), growth_(Argument<uint32_t>(info[0])), onGrowth_(Napi::Persistent(Argument<Napi::Function>(info[1]))) {
    handles_ = std::make_unique<LoopHandles>(info.Env(), this, [this] { handles_.reset(); });
    uv_prepare_start(handles_->Add(uv_prepare_init), [](uv_prepare_t* handle) { static_cast<BufferWatch*>(handle->data)->Check(); });
    idle_ = handles_->Add(uv_timer_init);
    handles_->KeepAlive(false);
    least_ = Bytes();
    Ref();
  }

 private:
  static constexpr uint64_t kIdleMs = 5000;

  int64_t Bytes() const {
    int64_t bytes = 0;
    napi_adjust_external_memory(Env(), 0, &bytes);
    return bytes;
  }

  void Check() {
    const int64_t bytes = Bytes();
    least_ = std::min(least_, bytes);
    if (bytes - least_ < growth_) return;
    // The next buffers need the memory that the function frees. If it went back to the system, each page would fault again.
    KeepFreeMemory();
    uv_timer_start(idle_, [](uv_timer_t*) { ReturnFreeMemory(); }, kIdleMs, 0);
    CallBack(onGrowth_, 0);
    least_ = Bytes();
  }

  const int growth_;
  const Napi::FunctionReference onGrowth_;
  std::unique_ptr<LoopHandles> handles_;
  uv_timer_t* idle_;
  int64_t least_;
};

static const Exports kBufferWatchExports([](Napi::Object exports) { BufferWatch::ExportClass(exports, "BufferWatch", {}); });

}  // namespace chorale
