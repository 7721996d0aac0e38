#pragma once

#include <uv.h>

#include <functional>
#include <list>

#include "binding.h"

namespace chorale {

/**
 * The libuv handles of one object. They are closed with this, which their callbacks may destroy. A thread that ends waits until libuv
 * has closed them all.
 */
class LoopHandles {
 public:
  /** `owner` becomes the `data` of each handle. `onThreadEnd` must destroy this object. Throws. */
  LoopHandles(Napi::Env env, void* owner, std::function<void()> onThreadEnd);
  ~LoopHandles();
  LoopHandles(const LoopHandles&) = delete;
  LoopHandles& operator=(const LoopHandles&) = delete;

  uv_loop_t* loop() const { return loop_; }

  /** Creates a handle with one of libuv's functions, such as uv_timer_init. Throws. */
  template <typename Handle, typename... Arguments>
  Handle* Add(int (*init)(uv_loop_t*, Handle*, Arguments...), Arguments... arguments) {
    auto* handle = reinterpret_cast<Handle*>(&state_->handles.emplace_back());
    if (const int error = init(loop_, handle, arguments...); error != 0) {
      state_->handles.pop_back();
      throw SystemError(env_, -error, "uv_handle_init", "in the event loop");
    }
    handle->data = owner_;
    return handle;
  }

  /** Calls `readable` while the descriptor is readable. The descriptor must stay open as long as this object exists. Throws. */
  void Poll(int fd, uv_poll_cb readable);
  /** Sets whether the present handles keep the process alive while they are active. A new handle does. */
  void KeepAlive(bool keepsAlive);

 private:
  /** Lives until libuv's last close callback. */
  struct State {
    std::list<uv_any_handle> handles;
    size_t closed = 0;
    std::function<void()> onThreadEnd;
    napi_async_cleanup_hook_handle hook = nullptr;
  };
  static void FreeIfClosed(State* state);

  const Napi::Env env_;
  void* const owner_;
  uv_loop_t* loop_ = nullptr;
  State* state_;
};

}  // namespace chorale
