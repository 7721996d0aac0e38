#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>

#include "../binding.h"
#include "../owned_fd.h"
#include "interfaces.h"
#include "udp_socket.h"

namespace chorale {

namespace {

Napi::Value OpenTcpSocket(const Napi::CallbackInfo& info) {
  const int fd = socket(info[0].ToBoolean() ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd == -1) throw SystemError(info.Env(), errno, "socket", "TCP");
  return Napi::Number::New(info.Env(), fd);
}

void SetTypeOfService(const Napi::CallbackInfo& info) {
  const int fd = info[0].ToNumber().Int32Value();
  const int service = info[1].ToNumber().Int32Value();
  // The option of the other address family fails or has no effect.
  setsockopt(fd, IPPROTO_IP, IP_TOS, &service, sizeof(service));
  setsockopt(fd, IPPROTO_IPV6, IPV6_TCLASS, &service, sizeof(service));
}

Napi::Value OpenEchoSocket(const Napi::CallbackInfo& info) {
  Napi::Env env = info.Env();
  const std::string target = info[1].ToString();
  Address local, remote;
  if (!ParseAddress(info[0].ToString(), 0, &local) || !ParseAddress(target, 0, &remote) || local.family() != remote.family())
    throw Napi::TypeError::New(env, "openEchoSocket(localAddress, address) takes numeric addresses of one family.");
  GiveScope(info[0], &local);
  GiveScope(info[0], &remote);
  const bool v4 = local.family() == AF_INET;
  const int protocol = v4 ? static_cast<int>(IPPROTO_ICMP) : static_cast<int>(IPPROTO_ICMPV6);
  // The first kind needs net.ipv4.ping_group_range, the second CAP_NET_RAW.
  OwnedFd fd(socket(local.family(), SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol));
  if (fd == -1) fd.Reset(socket(local.family(), SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol));
  if (fd == -1) throw SystemError(env, errno, "socket", "ICMP");
  const int probe = IP_PMTUDISC_PROBE;
  if (setsockopt(fd, v4 ? IPPROTO_IP : IPPROTO_IPV6, v4 ? IP_MTU_DISCOVER : IPV6_MTU_DISCOVER, &probe, sizeof(probe)) == 0 &&
      bind(fd, &local.base, local.length) == 0 && connect(fd, &remote.base, remote.length) == 0)
    return Napi::Number::New(env, fd.Release());
  throw SystemError(env, errno, "connect", target);
}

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

}  // namespace

/** Node.js lacks these: the type of service of a TCP socket, ICMP sockets, and the state and MTU of an interface. */
void DefineSocketCalls(Napi::Object exports) {
  Export(exports, "interfaceOf", InterfaceOf);
  Export(exports, "openEchoSocket", OpenEchoSocket);
  Export(exports, "openTcpSocket", OpenTcpSocket);
  Export(exports, "setTypeOfService", SetTypeOfService);
}

}  // namespace chorale
