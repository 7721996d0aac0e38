#include "tcp_socket.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>

#include "../errors.h"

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

}  // namespace

void DefineTcpSockets(Napi::Env env, Napi::Object exports) {
  exports.Set("openTcpSocket", Napi::Function::New(env, OpenTcpSocket, "openTcpSocket"));
  exports.Set("setTypeOfService", Napi::Function::New(env, SetTypeOfService, "setTypeOfService"));
}

}  // namespace chorale
