#include "verbs_watch.h"

#include <uv.h>

#include "../errors.h"

namespace chorale {

/** The libuv handles, which outlive the watch until their close callbacks. */
struct LoopWatch::Handles {
  uv_poll_t poll;
  uv_prepare_t prepare;
  uv_idle_t idle;
  std::function<void()> readable;
  std::function<void()> waiting;
  napi_async_cleanup_hook_handle hook = nullptr;
  int open = 3;
  bool isEnding = false;

  void End() {
    if (isEnding) return;
    isEnding = true;
    const auto closed = [](uv_handle_t* handle) {
      auto* handles = static_cast<Handles*>(handle->data);
      if (--handles->open > 0) return;
      napi_remove_async_cleanup_hook(handles->hook);
      handles->hook = nullptr;
      if (handles->isForgotten) delete handles;
    };
    uv_close(reinterpret_cast<uv_handle_t*>(&poll), closed);
    uv_close(reinterpret_cast<uv_handle_t*>(&prepare), closed);
    uv_close(reinterpret_cast<uv_handle_t*>(&idle), closed);
  }

  /** The LoopWatch has been destroyed. */
  bool isForgotten = false;
};

LoopWatch::LoopWatch(Napi::Env env, int fd, bool keepsAlive, std::function<void()> readable, std::function<void()> waiting) {
  uv_loop_t* loop = nullptr;
  if (napi_get_uv_event_loop(env, &loop) != napi_ok) throw Napi::Error::New(env, "There is no event loop.");
  auto handles = std::make_unique<Handles>();
  handles->readable = std::move(readable);
  handles->waiting = std::move(waiting);
  handles->poll.data = handles->prepare.data = handles->idle.data = handles.get();
  const int refused = uv_poll_init(loop, &handles->poll, fd);
  if (refused != 0) throw SystemError(env, -refused, "uv_poll_init", "of an RDMA device");
  handles_ = handles.release();
  uv_prepare_init(loop, &handles_->prepare);
  uv_idle_init(loop, &handles_->idle);
  const auto cleanUp = [](napi_async_cleanup_hook_handle, void* data) { static_cast<Handles*>(data)->End(); };
  napi_add_async_cleanup_hook(env, cleanUp, handles_, &handles_->hook);
  uv_poll_start(&handles_->poll, UV_READABLE, [](uv_poll_t* poll, int, int) { static_cast<Handles*>(poll->data)->readable(); });
  if (handles_->waiting)
    uv_prepare_start(&handles_->prepare, [](uv_prepare_t* prepare) { static_cast<Handles*>(prepare->data)->waiting(); });
  if (keepsAlive) return;
  uv_unref(reinterpret_cast<uv_handle_t*>(&handles_->poll));
  uv_unref(reinterpret_cast<uv_handle_t*>(&handles_->prepare));
}

void LoopWatch::ScheduleCallback() {
  uv_idle_start(&handles_->idle, [](uv_idle_t* idle) {
    uv_idle_stop(idle);
    static_cast<Handles*>(idle->data)->readable();
  });
}

LoopWatch::~LoopWatch() {
  handles_->isForgotten = true;
  if (handles_->open == 0) delete handles_;
  else handles_->End();
}

}  // namespace chorale
