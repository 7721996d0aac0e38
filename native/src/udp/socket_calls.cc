#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>

#include "../binding.h"
#include "../owned_fd.h"
#include "interfaces.h"
#include "udp_socket.h"

namespace chorale {

namespace {

int OpenTcpSocket(Napi::Env env, bool isIPv6) {
  const int fd = socket(isIPv6 ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd == -1) throw SystemError(env, errno, "socket", "TCP");
  return fd;
}

void SetTypeOfService(int fd, int service) {
  // The option of the other address family fails or has no effect.
  setsockopt(fd, IPPROTO_IP, IP_TOS, &service, sizeof(service));
  setsockopt(fd, IPPROTO_IPV6, IPV6_TCLASS, &service, sizeof(service));
}

int OpenEchoSocket(Napi::Env env, Napi::Value source, Napi::Value target) {
  Address local = AddressArgument(source, 0), remote = AddressArgument(target, 0);
  if (local.family() != remote.family()) throw Napi::TypeError::New(env, "The addresses must be of one family.");
  GiveScope(source, &local);
  GiveScope(source, &remote);
  const bool v4 = local.family() == AF_INET;
  const int protocol = v4 ? static_cast<int>(IPPROTO_ICMP) : static_cast<int>(IPPROTO_ICMPV6);
  // The first kind needs net.ipv4.ping_group_range, the second CAP_NET_RAW.
  OwnedFd fd(socket(local.family(), SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol));
  if (fd == -1) fd.Reset(socket(local.family(), SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol));
  if (fd == -1) throw SystemError(env, errno, "socket", "ICMP");
  const int probe = IP_PMTUDISC_PROBE;
  if (setsockopt(fd, v4 ? IPPROTO_IP : IPPROTO_IPV6, v4 ? IP_MTU_DISCOVER : IPV6_MTU_DISCOVER, &probe, sizeof(probe)) == 0 &&
      bind(fd, &local.base, local.length) == 0 && connect(fd, &remote.base, remote.length) == 0)
    return fd.Release();
  throw SystemError(env, errno, "connect", target.ToString());
}

Napi::Value InterfaceOf(Napi::Env env, Napi::Value address) {
  Interface found;
  const int known = FindInterface(AddressArgument(address, 0), &found);
  if (known == -1) throw SystemError(env, errno, "getifaddrs", "of this machine");
  if (known == 0) return env.Null();
  Napi::Object result = Napi::Object::New(env);
  result.Set("name", found.name);
  result.Set("index", found.index);
  result.Set("up", found.up);
  result.Set("multicast", found.multicast);
  result.Set("mtu", found.mtu);
  return result;
}

std::string TextOf(const sockaddr* from) {
  Address address;
  address.length = from->sa_family == AF_INET ? sizeof address.v4 : sizeof address.v6;
  std::memcpy(&address.v6, from, address.length);
  return address.Text();
}

Napi::Value InterfaceEntries(Napi::Env env) {
  ifaddrs* first = nullptr;
  if (getifaddrs(&first) != 0) throw SystemError(env, errno, "getifaddrs", "of this machine");
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> list(first, freeifaddrs);
  Napi::Array result = Napi::Array::New(env);
  for (const ifaddrs* entry = first; entry != nullptr; entry = entry->ifa_next) {
    Napi::Object one = Napi::Object::New(env);
    one.Set("name", std::string(entry->ifa_name));
    one.Set("isUp", (entry->ifa_flags & IFF_UP) != 0);
    one.Set("hasCarrier", (entry->ifa_flags & IFF_RUNNING) != 0);
    if (entry->ifa_addr != nullptr && (entry->ifa_addr->sa_family == AF_INET || entry->ifa_addr->sa_family == AF_INET6)) {
      one.Set("address", TextOf(entry->ifa_addr));
      if (entry->ifa_netmask != nullptr) one.Set("netmask", TextOf(entry->ifa_netmask));
    }
    result.Set(result.Length(), one);
  }
  return result;
}

}  // namespace

/** Node.js lacks these: the type of service of a TCP socket, ICMP sockets, and the state and MTU of an interface. */
static const Exports kSocketCallsExports([](Napi::Object exports) {
  Export<InterfaceEntries>(exports, "interfaceEntries");
  Export<InterfaceOf>(exports, "interfaceOf");
  Export<OpenEchoSocket>(exports, "openEchoSocket");
  Export<OpenTcpSocket>(exports, "openTcpSocket");
  Export<SetTypeOfService>(exports, "setTypeOfService");
});

}  // namespace chorale
