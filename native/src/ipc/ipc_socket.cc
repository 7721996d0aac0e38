#include "ipc_socket.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstring>

#include "../binding.h"
#include "ipc_poller.h"

namespace chorale {

namespace {

constexpr int32_t kRejected = -2;
constexpr int32_t kNone = -1;

/**
 * The address of a Unix socket: a path if the name begins with '/', else an abstract name, without any leading '@' and padded with
 * zeros to full length.
 */
struct UnixAddress {
  UnixAddress(Napi::Env env, const std::string& text) {
    const bool isPath = text[0] == '/';
    const size_t skip = text[0] == '@' ? 1 : 0;
    const size_t bytes = text.size() - skip;
    // One byte is reserved for the NUL after a path or before an abstract name.
    if (bytes == 0 || bytes >= sizeof name.sun_path) throw Napi::RangeError::New(env, "A Unix socket's name has 1 to 107 bytes.");
    std::memcpy(name.sun_path + (isPath ? 0 : 1), text.data() + skip, bytes);
    length = static_cast<socklen_t>(isPath ? offsetof(sockaddr_un, sun_path) + bytes : sizeof name);
  }
  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&name); }

  sockaddr_un name = {AF_UNIX, {}};
  socklen_t length;
};

bool SetOption(int fd, int option, int value) { return setsockopt(fd, SOL_SOCKET, option, &value, sizeof value) == 0; }

/** The credentials that came with a message; false if none did. */
bool CredentialsIn(msghdr* message, ucred* credentials) {
  bool found = false;
  for (cmsghdr* part = CMSG_FIRSTHDR(message); part != nullptr; part = CMSG_NXTHDR(message, part)) {
    if (part->cmsg_level != SOL_SOCKET) continue;
    if (part->cmsg_type == SCM_CREDENTIALS && part->cmsg_len >= CMSG_LEN(sizeof *credentials)) {
      std::memcpy(credentials, CMSG_DATA(part), sizeof *credentials);
      found = true;
    }
    if (part->cmsg_type != SCM_RIGHTS) continue;
    // Close unsolicited descriptors, which would otherwise exhaust this process's limit.
    const size_t count = (part->cmsg_len - CMSG_LEN(0)) / sizeof(int);
    for (size_t i = 0; i < count; i++) {
      int fd;
      std::memcpy(&fd, CMSG_DATA(part) + i * sizeof fd, sizeof fd);
      close(fd);
    }
  }
  return found;
}

}  // namespace

int32_t IpcPoller::Open(IpcSocketKind kind, const std::string& name, const std::function<const char*(int)>& prepare) {
  OwnedFd fd(socket(AF_UNIX, (kind == IpcSocketKind::kDatagram ? SOCK_DGRAM : SOCK_STREAM) | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (const char* failed = fd < 0 ? "socket" : prepare(fd)) throw SystemError(Env(), errno, failed, name);
  const int32_t number = Add(fd.Release(), kind);
  if (number < 0) throw SystemError(Env(), errno, "epoll_ctl", name);
  return number;
}

int32_t IpcPoller::Listen(const std::string& name, std::optional<int> backlog, std::optional<uint32_t> mode) {
  const UnixAddress address(Env(), name);
  return Open(IpcSocketKind::kListening, name, [&](int fd) -> const char* {
    if (bind(fd, address.get(), address.length) != 0) return "bind";
    if (mode && chmod(name.c_str(), *mode) != 0) return "chmod";
    if (!SetOption(fd, SO_PASSCRED, 1)) return "setsockopt";
    return listen(fd, backlog.value_or(128)) == 0 ? nullptr : "listen";
  });
}

int32_t IpcPoller::Accept(int32_t listener) {
  const IpcSocket& listening = SocketAt(listener);
  int fd;
  do fd = accept4(listening.fd, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
  while (fd < 0 && (errno == EINTR || errno == ECONNABORTED));
  if (fd < 0 && (errno == EMFILE || errno == ENFILE) && spareFd_ >= 0) {
    spareFd_.Reset();
    const int rejected = accept4(listening.fd, nullptr, nullptr, SOCK_CLOEXEC);
    if (rejected >= 0) close(rejected);
    spareFd_.Reset(open("/dev/null", O_RDONLY | O_CLOEXEC));
    return rejected >= 0 ? kRejected : kNone;
  }
  if (fd < 0) {
    // The client remains in the backlog.
    if (errno != EAGAIN) Starve(true);
    return kNone;
  }
  SetOption(fd, SO_PASSCRED, 1);
  const int32_t number = Add(fd, IpcSocketKind::kStream);
  return number < 0 ? kRejected : number;
}

int32_t IpcPoller::Connect(const std::string& name) {
  const UnixAddress address(Env(), name);
  return Open(IpcSocketKind::kStream, name, [&](int fd) -> const char* {
    // Unix sockets connect at once or not at all: EAGAIN is a full backlog.
    if (connect(fd, address.get(), address.length) != 0) return "connect";
    return SetOption(fd, SO_PASSCRED, 1) ? nullptr : "setsockopt";
  });
}

int32_t IpcPoller::BindDatagram(const std::string& name, std::optional<int> buffer) {
  const UnixAddress address(Env(), name);
  return Open(IpcSocketKind::kDatagram, name, [&](int fd) -> const char* {
    if (bind(fd, address.get(), address.length) != 0) return "bind";
    // Best effort: the kernel caps the sizes.
    for (const int option : {SO_SNDBUF, SO_RCVBUF})
      if (buffer > 0) SetOption(fd, option, *buffer);
    return nullptr;
  });
}

int IpcPoller::ConnectDatagram(int32_t number, const std::string& name) {
  const IpcSocket& socket = SocketAt(number);
  const UnixAddress address(Env(), name);
  return connect(socket.fd, address.get(), address.length) == 0 ? 0 : -errno;
}

int64_t IpcPoller::Send(int32_t number, Napi::Uint8Array bytes) {
  IpcSocket& socket = SocketAt(number);
  ssize_t sent;
  do sent = send(socket.fd, bytes.Data(), bytes.ByteLength(), MSG_DONTWAIT | MSG_NOSIGNAL);
  while (sent < 0 && errno == EINTR);
  const int error = errno;
  // Report when the socket is writable again.
  if (sent < 0 && error == EAGAIN) Watch(socket, true);
  return sent >= 0 ? sent : -error;
}

int64_t IpcPoller::Receive(int32_t number, Napi::Uint8Array bytes) {
  const IpcSocket& socket = SocketAt(number);
  iovec part = {bytes.Data(), bytes.ByteLength()};
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(ucred)) + CMSG_SPACE(8 * sizeof(int))];
  msghdr message = {};
  message.msg_iov = &part;
  message.msg_iovlen = 1;
  message.msg_control = control;
  message.msg_controllen = sizeof control;
  // MSG_TRUNC returns a datagram's full length; on a stream it means something else.
  const int flags = MSG_DONTWAIT | MSG_CMSG_CLOEXEC | (socket.kind == IpcSocketKind::kDatagram ? MSG_TRUNC : 0);
  ssize_t got;
  do got = recvmsg(socket.fd, &message, flags);
  while (got < 0 && errno == EINTR);
  if (got < 0) return -errno;
  ucred credentials = {};
  const bool known = CredentialsIn(&message, &credentials);
  SetCredentials(credentials, known);
  return got;
}

void IpcPoller::PassCredentials(int32_t number, bool on) { SetOption(SocketAt(number).fd, SO_PASSCRED, on); }

void IpcPoller::PeerCredentials(int32_t number) {
  const IpcSocket& socket = SocketAt(number);
  ucred credentials = {};
  socklen_t length = sizeof credentials;
  const bool known = getsockopt(socket.fd, SOL_SOCKET, SO_PEERCRED, &credentials, &length) == 0;
  SetCredentials(credentials, known);
}

int IpcPoller::Descriptor(int32_t number) { return SocketAt(number).fd; }

void IpcPoller::SetCredentials(const ucred& credentials, bool known) {
  credentials_[0] = known ? 1 : 0;
  credentials_[1] = credentials.pid;
  credentials_[2] = static_cast<int32_t>(credentials.uid);
  credentials_[3] = static_cast<int32_t>(credentials.gid);
}

}  // namespace chorale
