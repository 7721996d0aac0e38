#pragma once

#include <napi.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <type_traits>

namespace chorale {

constexpr uint32_t kMaxArrayLength = 4096;

/** A JavaScript Error with `code` (an errno name), `errno` and `syscall`, as Node's own errors carry them. */
Napi::Error SystemError(Napi::Env env, int error, const char* syscall, const std::string& subject);

/** Converts a JavaScript value, or throws a TypeError. A std::optional also takes undefined and null. */
template <typename T>
T Argument(Napi::Value value) {
  const auto require = [&](bool isValid, const char* refusal) {
    if (!isValid) throw Napi::TypeError::New(value.Env(), refusal);
  };
  if constexpr (std::is_same_v<T, bool>) {
    return value.ToBoolean();
  } else if constexpr (std::is_arithmetic_v<T>) {
    require(value.IsNumber(), "A number is required.");
    return value.As<Napi::Number>();
  } else if constexpr (std::is_same_v<T, std::string>) {
    std::string text = value.IsString() ? value.As<Napi::String>().Utf8Value() : "";
    require(value.IsString() && text.find('\0') == std::string::npos, "A string without a zero byte is required.");
    return text;
  } else if constexpr (std::is_base_of_v<Napi::Value, T>) {
    if constexpr (std::is_same_v<T, Napi::Object>) require(value.IsObject(), "An object is required.");
    else if constexpr (std::is_same_v<T, Napi::Function>) require(value.IsFunction(), "A function is required.");
    else if constexpr (std::is_same_v<T, Napi::ArrayBuffer>) require(value.IsArrayBuffer(), "An ArrayBuffer is required.");
    else if constexpr (std::is_same_v<T, Napi::Array>)
      require(value.IsArray() && value.As<T>().Length() <= kMaxArrayLength, "An array of at most 4096 entries is required.");
    else if constexpr (std::is_same_v<T, Napi::Uint8Array>)
      require(value.IsTypedArray() && value.As<Napi::TypedArray>().TypedArrayType() == napi_uint8_array, "A Uint8Array is required.");
    else static_assert(std::is_same_v<T, Napi::Value>);
    return value.As<T>();
  } else {
    return value.IsUndefined() || value.IsNull() ? std::nullopt : T(Argument<typename T::value_type>(value));
  }
}

/** An ArrayBuffer that keeps a mapping alive. */
template <typename Memory>
Napi::ArrayBuffer Share(Napi::Env env, const std::shared_ptr<Memory>& mapping) {
  using Holder = std::shared_ptr<Memory>;
  const auto release = [](Napi::Env, void*, Holder* holder) { delete holder; };
  return Napi::ArrayBuffer::New(env, mapping->data(), mapping->bytes(), release, new Holder(mapping));
}

/** A parameter of type Napi::Env takes no argument. */
template <typename T>
T NextArgument(napi_env env, napi_value*& next) {
  if constexpr (std::is_same_v<T, Napi::Env>) return env;
  else return Argument<T>({env, *next++});
}

/** Converts the arguments and the result of a call. It bypasses node-addon-api's wrappers, which cost more than a per-batch call itself. */
template <typename Result, typename... Parameters, typename Function>
napi_value Invoke(napi_env env, napi_callback_info info, Function function) try {
  size_t count = sizeof...(Parameters);
  napi_value self, values[sizeof...(Parameters) + 1];
  napi_value* next = values;
  if (napi_get_cb_info(env, info, &count, next, &self, nullptr) != napi_ok) throw Napi::Error::New(env);
  // Braces evaluate from left to right.
  std::tuple<napi_value, std::decay_t<Parameters>...> arguments{self, NextArgument<std::decay_t<Parameters>>(env, next)...};
  if constexpr (std::is_void_v<Result>) std::apply(function, arguments);
  else return Napi::Value::From(env, std::apply(function, arguments));
  return nullptr;
} catch (const Napi::Error& error) {
  error.ThrowAsJavaScriptException();
  return nullptr;
}

template <typename Result, typename... Parameters>
napi_value Call(napi_env env, napi_callback_info info, Result (*function)(Parameters...)) {
  return Invoke<Result, Parameters...>(env, info, [=](napi_value, auto&... arguments) { return function(arguments...); });
}

template <typename T, typename Result, typename... Parameters>
napi_value Call(napi_env env, napi_callback_info info, Result (T::*method)(Parameters...)) {
  const auto call = [=](napi_value self, auto&... arguments) { return (T::Unwrap({env, self})->*method)(arguments...); };
  return Invoke<Result, Parameters...>(env, info, call);
}

/** Describes a C++ function or method as a JavaScript property. Its parameter types check the arguments. */
template <auto Function>
napi_property_descriptor Method(const char* name) {
  const napi_callback call = [](napi_env env, napi_callback_info info) { return Call(env, info, Function); };
  return {name, nullptr, call, nullptr, nullptr, nullptr, napi_default_jsproperty, nullptr};
}

template <auto Function>
void Export(Napi::Object exports, const char* name) {
  exports.DefineProperty(Method<Function>(name));
}

/** The base of the classes that JavaScript constructs. */
template <typename T>
class Wrapped : public Napi::ObjectWrap<T> {
 public:
  explicit Wrapped(const Napi::CallbackInfo& info) : Napi::ObjectWrap<T>(info) { info.This().As<Napi::Object>().TypeTag(&kTag); }

  static void ExportClass(Napi::Object exports, const char* name, std::initializer_list<Napi::ClassPropertyDescriptor<T>> methods) {
    exports.Set(name, Napi::ObjectWrap<T>::DefineClass(exports.Env(), name, methods));
  }

  /** The object behind a JavaScript value. Throws a TypeError with this text if it is of another class. */
  static T& Of(Napi::Value value, const char* refusal) {
    if (!value.IsObject() || !value.As<Napi::Object>().CheckTypeTag(&kTag)) throw Napi::TypeError::New(value.Env(), refusal);
    return *T::Unwrap(value.As<Napi::Object>());
  }

  /** Calls `function(argument)` from the event loop. An exception becomes an uncaught exception of Node.js. */
  void CallBack(const Napi::FunctionReference& function, int32_t argument) {
    const Napi::Env env = this->Env();
    // The scope holds this object, which the function may close and drop.
    const Napi::HandleScope scope(env);
    napi_value number = nullptr, result = nullptr, thrown = nullptr;
    napi_create_int32(env, argument, &number);
    if (napi_make_callback(env, nullptr, this->Value(), function.Value(), 1, &number, &result) != napi_pending_exception) return;
    napi_get_and_clear_last_exception(env, &thrown);
    napi_fatal_exception(env, thrown);
  }

 private:
  /** Its address tells the classes apart. */
  static inline char anchor_;
  static inline const napi_type_tag kTag = {0x6d1f3b0c5a8e4f27, reinterpret_cast<uintptr_t>(&anchor_)};
};

/** A file defines one of these to add its exports to the addon. core/platform/native*.ts describe them. */
struct Exports {
  explicit Exports(void (*define)(Napi::Object exports));
};

}  // namespace chorale
