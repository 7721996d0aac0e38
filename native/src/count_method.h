#pragma once

#include <napi.h>

namespace chorale {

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
napi_property_descriptor CountMethod(const char* name) {
  return {name, nullptr, CallWithCount<Object, Method>, nullptr, nullptr, nullptr, napi_default, nullptr};
}

}  // namespace chorale
