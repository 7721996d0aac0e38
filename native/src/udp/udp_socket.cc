#include "udp_socket.h"

#include <netinet/udp.h>
#include <unistd.h>
#include <uv.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string>

#include "../binding.h"
#include "interfaces.h"

namespace chorale {

namespace {

void Set(Napi::Env env, int fd, int level, int option, int value, const char* name) {
  if (setsockopt(fd, level, option, &value, sizeof(value)) != 0) throw SystemError(env, errno, "setsockopt", name);
}

int Get(int fd, int option) {
  int value = 0;
  socklen_t size = sizeof(value);
  return getsockopt(fd, SOL_SOCKET, option, &value, &size) == 0 ? value : 0;
}

/** The privileged option overrides the system limit; without the privilege the kernel caps the size. */
void SetBuffer(Napi::Env env, int fd, int forced, int plain, int bytes, const char* name) {
  if (bytes <= 0) return;
  if (setsockopt(fd, SOL_SOCKET, forced, &bytes, sizeof(bytes)) == 0) return;
  Set(env, fd, SOL_SOCKET, plain, bytes, name);
}

int IntOption(Napi::Object options, const char* name) { return Argument<std::optional<int>>(options.Get(name)).value_or(0); }

bool Flag(Napi::Object options, const char* name) { return options.Get(name).ToBoolean(); }

Role RoleOption(Napi::Object options) {
  const std::string role = options.Get("role").ToString();
  if (role == "data") return Role::kData;
  if (role == "token") return Role::kToken;
  if (role == "send") return Role::kSend;
  throw Napi::TypeError::New(options.Env(), "A socket's role is data, token or send.");
}

unsigned InterfaceIndex(Napi::Env env, const Address& local) {
  Interface found;
  const int known = FindInterface(local, &found);
  if (known == -1) throw SystemError(env, errno, "getifaddrs", "of this machine");
  if (known == 0) throw SystemError(env, EADDRNOTAVAIL, "getifaddrs", "for the local address");
  return found.index;
}

/** Enables GRO. A kernel without it delivers datagrams one by one. */
bool Coalesce(int fd) {
  const int on = 1;
  return setsockopt(fd, SOL_UDP, UDP_GRO, &on, sizeof(on)) == 0;
}

void SetForFamily(Napi::Env env, int fd, int family, int v4, int v6, int value, const char* name) {
  Set(env, fd, family == AF_INET ? IPPROTO_IP : IPPROTO_IPV6, family == AF_INET ? v4 : v6, value, name);
}

/** Without this a socket bound to a group receives the groups that any process has joined, on every interface. */
void ReceiveOnlyJoined(const UdpSocket& socket) {
  constexpr int kIpv6MulticastAll = 29;  // Missing in older C library headers and kernels.
  const int off = 0;
  const bool v4 = socket.local.family() == AF_INET;
  setsockopt(socket.fd, v4 ? IPPROTO_IP : IPPROTO_IPV6, v4 ? IP_MULTICAST_ALL : kIpv6MulticastAll, &off, sizeof(off));
}

/** Milliseconds without GSO after the first refusal, and after many in a row. */
constexpr int64_t kMinGsoBackoff = 1000;
constexpr int64_t kMaxGsoBackoff = 10000;

int64_t Milliseconds() { return static_cast<int64_t>(uv_hrtime() / 1'000'000); }

}  // namespace

Address AddressArgument(Napi::Value text, int port) {
  Address address;
  if (port < 0 || port > 65535) throw Napi::RangeError::New(text.Env(), "A port is 0 to 65535.");
  if (!text.IsString() || !ParseAddress(text.As<Napi::String>(), static_cast<uint16_t>(port), &address))
    throw Napi::TypeError::New(text.Env(), "'" + text.ToString().Utf8Value() + "' is not a numeric IPv4 or IPv6 address.");
  return address;
}

void GiveScope(Napi::Value scopeOf, Address* address) {
  if (!scopeOf.IsString() || !address->NeedsScope() || address->v6.sin6_scope_id != 0) return;
  address->v6.sin6_scope_id = InterfaceIndex(scopeOf.Env(), AddressArgument(scopeOf, 0));
}

bool UdpSocket::Segments() {
  if (maxSegment == 0) return false;
  if (segmentsAfter == 0) return true;
  const int64_t now = Milliseconds();
  if (now < segmentsAfter) return false;
  // The backoff is reset after an equally long period without a refusal.
  if (now > segmentsAfter + refusedFor) segmentsAfter = refusedFor = 0;
  return true;
}

void UdpSocket::RefusedToSegment() {
  refusedFor = std::min(std::max(kMinGsoBackoff, 2 * refusedFor), kMaxGsoBackoff);
  segmentsAfter = Milliseconds() + refusedFor;
}

void OpenSocket(Napi::Object options, UdpSocket* socket, bool forLeases) {
  Napi::Env env = options.Env();
  const std::string address = options.Get("address").ToString();
  const int port = IntOption(options, "port");
  const Role role = RoleOption(options);
  socket->local = AddressArgument(options.Get("address"), port);
  socket->role = role;
  socket->maxSegment = static_cast<uint32_t>(std::max(0, IntOption(options, "maxSegment")));
  GiveScope(options.Get("scopeOf"), &socket->local);

  const int family = socket->local.family();
  const int fd = ::socket(family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd == -1) throw SystemError(env, errno, "socket", family == AF_INET ? "IPv4" : "IPv6");
  socket->fd.Reset(fd);
  if (family == AF_INET6) Set(env, fd, IPPROTO_IPV6, IPV6_V6ONLY, 1, "IPV6_V6ONLY");
  if (Flag(options, "reuseAddress")) Set(env, fd, SOL_SOCKET, SO_REUSEADDR, 1, "SO_REUSEADDR");
  if (forLeases) Set(env, fd, SOL_SOCKET, SO_REUSEPORT, 1, "SO_REUSEPORT");
  if (Flag(options, "broadcast")) Set(env, fd, SOL_SOCKET, SO_BROADCAST, 1, "SO_BROADCAST");
  // Before the priority, which the kernel derives from it.
  const int service = IntOption(options, "typeOfService");
  if (service > 0) SetForFamily(env, fd, family, IP_TOS, IPV6_TCLASS, service, "IP_TOS");
  if (Flag(options, "freeBind")) Set(env, fd, IPPROTO_IP, IP_FREEBIND, 1, "IP_FREEBIND");
  // Never fragment, whatever path MTU the kernel has cached: MTU discovery must see which probes are lost.
  if (Flag(options, "probesMtu"))
    SetForFamily(env, fd, family, IP_MTU_DISCOVER, IPV6_MTU_DISCOVER, IP_PMTUDISC_PROBE, "IP_MTU_DISCOVER");
  socket->reportsRefusals = Flag(options, "reportsRefusals");
  if (socket->reportsRefusals) SetForFamily(env, fd, family, IP_RECVERR, IPV6_RECVERR, 1, "IP_RECVERR");
  socket->onePort = Flag(options, "onePort");
  socket->joinsFragments = Flag(options, "joinsFragments");
  const int priority = IntOption(options, "priority");
  if (priority > 0) Set(env, fd, SOL_SOCKET, SO_PRIORITY, priority, "SO_PRIORITY");
  SetBuffer(env, fd, SO_RCVBUFFORCE, SO_RCVBUF, IntOption(options, "receiveBuffer"), "SO_RCVBUF");
  SetBuffer(env, fd, SO_SNDBUFFORCE, SO_SNDBUF, IntOption(options, "sendBuffer"), "SO_SNDBUF");
  // No GRO for tokens: they are few, and their buffer is small.
  socket->coalesces = role == Role::kData && Flag(options, "coalesce") && Coalesce(fd);
  if (bind(fd, &socket->local.base, socket->local.length) != 0)
    throw SystemError(env, errno, "bind", address + " port " + std::to_string(port));
  if (!forLeases && port != 0 && socket->receives()) ShareWithLeases(fd);
  socklen_t length = sizeof(sockaddr_in6);
  if (getsockname(fd, &socket->local.base, &length) != 0) throw SystemError(env, errno, "getsockname", address);
}

Napi::Object DescribeSocket(Napi::Env env, const UdpSocket& socket) {
  Napi::Object result = Napi::Object::New(env);
  result.Set("socket", socket.index);
  result.Set("port", socket.local.port());
  // The kernel reports twice the requested size, to include its overhead.
  result.Set("receiveBuffer", Get(socket.fd, SO_RCVBUF) / 2);
  result.Set("coalesces", socket.coalesces);
  result.Set("sendBuffer", Get(socket.fd, SO_SNDBUF) / 2);
  return result;
}

void ChangeMembership(Napi::Env env, const UdpSocket& socket, const Address& group, const Address& local, bool join) {
  const int family = socket.local.family();
  if (group.family() != family || local.family() != family)
    throw Napi::TypeError::New(env, "The socket, the group and the local address must be of one family.");
  if (join) ReceiveOnlyJoined(socket);
  int result;
  if (family == AF_INET) {
    ip_mreqn request{};
    request.imr_multiaddr = group.v4.sin_addr;
    request.imr_address = local.v4.sin_addr;
    request.imr_ifindex = join ? static_cast<int>(InterfaceIndex(env, local)) : 0;
    result = setsockopt(socket.fd, IPPROTO_IP, join ? IP_ADD_MEMBERSHIP : IP_DROP_MEMBERSHIP, &request, sizeof(request));
  } else {
    ipv6_mreq request{};
    request.ipv6mr_multiaddr = group.v6.sin6_addr;
    request.ipv6mr_interface = join ? InterfaceIndex(env, local) : 0;
    result = setsockopt(socket.fd, IPPROTO_IPV6, join ? IPV6_JOIN_GROUP : IPV6_LEAVE_GROUP, &request, sizeof(request));
  }
  if (result != 0) throw SystemError(env, errno, "setsockopt", join ? "join of the multicast group" : "leave of the group");
}

void SetMulticast(Napi::Env env, const UdpSocket& socket, const Address& local, int hops, bool loop) {
  if (local.family() != socket.local.family())
    throw Napi::TypeError::New(env, "The socket and the local address must be of one family.");
  if (hops < 0 || hops > 255) throw Napi::RangeError::New(env, "A multicast time to live is 0 to 255.");
  const int index = static_cast<int>(InterfaceIndex(env, local));
  if (local.family() == AF_INET) {
    ip_mreqn request{};
    request.imr_address = local.v4.sin_addr;
    request.imr_ifindex = index;
    if (setsockopt(socket.fd, IPPROTO_IP, IP_MULTICAST_IF, &request, sizeof(request)) != 0)
      throw SystemError(env, errno, "setsockopt", "IP_MULTICAST_IF");
    Set(env, socket.fd, IPPROTO_IP, IP_MULTICAST_TTL, hops, "IP_MULTICAST_TTL");
    Set(env, socket.fd, IPPROTO_IP, IP_MULTICAST_LOOP, loop ? 1 : 0, "IP_MULTICAST_LOOP");
    return;
  }
  Set(env, socket.fd, IPPROTO_IPV6, IPV6_MULTICAST_IF, index, "IPV6_MULTICAST_IF");
  Set(env, socket.fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, hops, "IPV6_MULTICAST_HOPS");
  Set(env, socket.fd, IPPROTO_IPV6, IPV6_MULTICAST_LOOP, loop ? 1 : 0, "IPV6_MULTICAST_LOOP");
}

}  // namespace chorale
