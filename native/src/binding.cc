#include "binding.h"

#include <uv.h>

#include <cstring>

namespace chorale {

Napi::Error SystemError(Napi::Env env, int error, const char* syscall, const std::string& subject) {
  const int code = uv_translate_sys_error(error);
  std::string text = std::string(syscall) + " " + subject + ": " + std::strerror(error);
  Napi::Error thrown = Napi::Error::New(env, text);
  thrown.Set("code", Napi::String::New(env, uv_err_name(code)));
  thrown.Set("errno", Napi::Number::New(env, code));
  thrown.Set("syscall", Napi::String::New(env, syscall));
  return thrown;
}

void CallBack(Napi::Env env, Napi::Object self, const Napi::FunctionReference& function, int32_t argument) {
  napi_value called = function.Value();
  napi_value number = nullptr;
  napi_create_int32(env, argument, &number);
  napi_value result = nullptr;
  if (napi_make_callback(env, nullptr, self, called, 1, &number, &result) != napi_pending_exception) return;
  napi_value thrown = nullptr;
  napi_get_and_clear_last_exception(env, &thrown);
  napi_fatal_exception(env, thrown);
}

Napi::Uint8Array BytesArgument(Napi::Value value) {
  if (!value.IsTypedArray() || value.As<Napi::TypedArray>().TypedArrayType() != napi_uint8_array)
    throw Napi::TypeError::New(value.Env(), "A Uint8Array is required.");
  return value.As<Napi::Uint8Array>();
}

}  // namespace chorale
