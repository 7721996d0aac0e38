#include "loop_handles.h"

#include <memory>

namespace chorale {

LoopHandles::LoopHandles(Napi::Env env, void* owner, std::function<void()> onThreadEnd) : env_(env), owner_(owner) {
  if (napi_get_uv_event_loop(env, &loop_) != napi_ok) throw Napi::Error::New(env, "There is no event loop.");
  auto state = std::make_unique<State>();
  state->onThreadEnd = std::move(onThreadEnd);
  const auto cleanUp = [](napi_async_cleanup_hook_handle, void* data) {
    // A copy, because the call destroys the original.
    if (const auto end = static_cast<State*>(data)->onThreadEnd) end();
  };
  if (napi_add_async_cleanup_hook(env, cleanUp, state.get(), &state->hook) != napi_ok)
    throw Napi::Error::New(env, "The environment is ending.");
  state_ = state.release();
}

LoopHandles::~LoopHandles() {
  state_->onThreadEnd = nullptr;
  for (uv_any_handle& any : state_->handles) {
    any.handle.data = state_;
    uv_close(&any.handle, [](uv_handle_t* handle) {
      auto* state = static_cast<State*>(handle->data);
      state->closed++;
      FreeIfClosed(state);
    });
  }
  FreeIfClosed(state_);
}

void LoopHandles::FreeIfClosed(State* state) {
  if (state->closed < state->handles.size()) return;
  napi_remove_async_cleanup_hook(state->hook);
  delete state;
}

void LoopHandles::Poll(int fd, uv_poll_cb readable) {
  const int error = uv_poll_start(Add(uv_poll_init, fd), UV_READABLE, readable);
  if (error != 0) throw SystemError(env_, -error, "uv_poll_start", "of a descriptor");
}

void LoopHandles::KeepAlive(bool keepsAlive) {
  for (uv_any_handle& any : state_->handles) (keepsAlive ? uv_ref : uv_unref)(&any.handle);
}

}  // namespace chorale
