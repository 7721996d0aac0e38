#include "echo_socket.h"

#include <unistd.h>

#include <cerrno>
#include <string>

#include "../errors.h"
#include "address.h"
#include "udp_socket.h"

namespace chorale {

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
  int fd = socket(local.family(), SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol);
  if (fd == -1) fd = socket(local.family(), SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol);
  if (fd == -1) throw SystemError(env, errno, "socket", "ICMP");
  const int probe = IP_PMTUDISC_PROBE;
  if (setsockopt(fd, v4 ? IPPROTO_IP : IPPROTO_IPV6, v4 ? IP_MTU_DISCOVER : IPV6_MTU_DISCOVER, &probe, sizeof(probe)) == 0 &&
      bind(fd, &local.base, local.length) == 0 && connect(fd, &remote.base, remote.length) == 0)
    return Napi::Number::New(env, fd);
  const int error = errno;
  close(fd);
  throw SystemError(env, error, "connect", target);
}

}  // namespace chorale
