#pragma once

#include <napi.h>

#include <string>

namespace chorale {

/** A JavaScript Error with `code` (an errno name), `errno` and `syscall`, as Node's own errors carry them. */
Napi::Error SystemError(Napi::Env env, int error, const char* syscall, const std::string& subject);

/** Calls `function(argument)` from the event loop. An exception becomes an uncaught exception of Node.js. */
void CallBack(Napi::Env env, Napi::Object self, const Napi::FunctionReference& function, int32_t argument);

/** Throws a TypeError unless the value is a Uint8Array. */
Napi::Uint8Array BytesArgument(Napi::Value value);

template <typename Result>
void Export(Napi::Object exports, const char* name, Result (*function)(const Napi::CallbackInfo&)) {
  exports.Set(name, Napi::Function::New(exports.Env(), function, name));
}

/**
 * Exposes `Method` to JavaScript with one numeric argument and no result. For per-batch calls: it bypasses node-addon-api's wrappers,
 * which cost more than the call itself.
 */
template <typename Object, void (Object::*Method)(uint32_t)>
napi_value CallWithCount(napi_env env, napi_callback_info info) {
  size_t arguments = 1;
  napi_value argument;
  napi_value self;
  void* object = nullptr;
  uint32_t count = 0;
  if (napi_get_cb_info(env, info, &arguments, &argument, &self, nullptr) != napi_ok || arguments != 1 ||
      napi_unwrap(env, self, &object) != napi_ok || napi_get_value_uint32(env, argument, &count) != napi_ok) {
    napi_throw_type_error(env, nullptr, "This method takes one number.");
    return nullptr;
  }
  (static_cast<Object*>(object)->*Method)(count);
  return nullptr;
}

/** The property descriptor for such a method. */
template <typename Object, void (Object::*Method)(uint32_t)>
Napi::ClassPropertyDescriptor<Object> CountMethod(const char* name) {
  return napi_property_descriptor{name, nullptr, CallWithCount<Object, Method>, nullptr, nullptr, nullptr, napi_default, nullptr};
}

// Each adds the exports of the file of that name, which needs no header. core/platform/native*.ts describe them.
void DefineAlarm(Napi::Object exports);
void DefineChunkLists(Napi::Object exports);
void DefineCompression(Napi::Object exports);
void DefineDescriptors(Napi::Object exports);
void DefineFileWriter(Napi::Object exports);
void DefineMemory(Napi::Object exports);
void DefineMemoryHolder(Napi::Object exports);
void DefineProcess(Napi::Object exports);
void DefineSocketCalls(Napi::Object exports);

}  // namespace chorale
