#include "interface_of.h"

#include <cerrno>

#include "../errors.h"
#include "interfaces.h"

namespace chorale {

Napi::Value InterfaceOf(const Napi::CallbackInfo& info) {
  Napi::Env env = info.Env();
  Address address;
  if (info.Length() < 1 || !info[0].IsString() || !ParseAddress(info[0].As<Napi::String>(), 0, &address))
    throw Napi::TypeError::New(env, "interfaceOf(address) takes a numeric IPv4 or IPv6 address.");
  Interface found;
  const int known = FindInterface(address, &found);
  if (known == -1) throw SystemError(env, errno, "getifaddrs", "of this machine");
  if (known == 0) return env.Null();
  Napi::Object result = Napi::Object::New(env);
  result.Set("name", Napi::String::New(env, found.name));
  result.Set("index", Napi::Number::New(env, found.index));
  result.Set("up", Napi::Boolean::New(env, found.up));
  result.Set("multicast", Napi::Boolean::New(env, found.multicast));
  result.Set("mtu", Napi::Number::New(env, found.mtu));
  return result;
}

}  // namespace chorale
