#include <fcntl.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <string>
#include <thread>
#include <vector>

#include "../binding.h"
#include "../owned_fd.h"
#include "priority_guard.h"
#include "threads.h"

namespace chorale {

namespace {

Napi::Value RoundRobinRange(Napi::Env env) {
  Napi::Object range = Napi::Object::New(env);
  range.Set("min", sched_get_priority_min(SCHED_RR));
  range.Set("max", sched_get_priority_max(SCHED_RR));
  return range;
}

/** Linux schedules threads, so a process-wide setting is applied to each of them. Later threads inherit it. */
void SetRoundRobin(Napi::Env env, int priority) {
  sched_param parameters{};
  parameters.sched_priority = priority;
  ThreadList(env).ForEach([&](pid_t thread) {
    if (sched_setscheduler(thread, SCHED_RR, &parameters) != 0 && errno != ESRCH)
      throw SystemError(env, errno, "sched_setscheduler", "SCHED_RR " + std::to_string(parameters.sched_priority));
  });
}

void SetChildrenOrdinary(bool ordinary) {
  // Clearing the flag needs a privilege that the priority does not. If that fails the flag stays, and affects only later threads.
  const int policy = sched_getscheduler(0) & ~SCHED_RESET_ON_FORK;
  sched_param parameters{};
  if (policy < 0 || sched_getparam(0, &parameters) != 0) return;
  sched_setscheduler(0, ordinary ? policy | SCHED_RESET_ON_FORK : policy, &parameters);
}

bool AreChildrenOrdinary() { return (sched_getscheduler(0) & SCHED_RESET_ON_FORK) != 0; }

void SetNice(Napi::Env env, int nice) {
  ThreadList(env).ForEach([&](pid_t thread) {
    if (setpriority(PRIO_PROCESS, static_cast<id_t>(thread), nice) != 0 && errno != ESRCH)
      throw SystemError(env, errno, "setpriority", std::to_string(nice));
  });
}

/** Sends a datagram to a Unix socket: a path, or '@' and an abstract name. */
void SendTo(Napi::Env env, const std::string& path, const std::string& text, const std::string& what) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const size_t length = path.size();
  if (length == 0 || (path[0] != '/' && path[0] != '@') || length >= sizeof(address.sun_path))
    throw SystemError(env, EINVAL, "connect", what);
  std::memcpy(address.sun_path, path.data(), length);
  if (path[0] == '@') address.sun_path[0] = '\0';
  OwnedFd fd(socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (fd == -1) throw SystemError(env, errno, "socket", "AF_UNIX");
  const socklen_t size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + length);
  if (sendto(fd, text.data(), text.size(), MSG_NOSIGNAL, reinterpret_cast<const sockaddr*>(&address), size) == -1)
    throw SystemError(env, errno, "sendto", what);
}

void SendDatagram(Napi::Env env, const std::string& path, Napi::Value text) { SendTo(env, path, text.ToString(), path); }

bool SdNotify(Napi::Env env, const std::string& text) {
  const char* path = std::getenv("NOTIFY_SOCKET");
  if (path == nullptr || path[0] == '\0') return false;
  SendTo(env, path, text, std::string("NOTIFY_SOCKET ") + path);
  return true;
}

Napi::Value LockPidFile(Napi::Env env, const std::string& path) {
  OwnedFd fd(open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0640));
  if (fd == -1) throw SystemError(env, errno, "open", path);
  struct flock lock {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  const bool isLocked = fcntl(fd, F_SETLK, &lock) == 0;
  if (!isLocked && errno != EAGAIN && errno != EACCES) throw SystemError(env, errno, "fcntl", path);
  pid_t holder = 0;
  if (isLocked) {
    holder = getpid();
    const std::string text = std::to_string(holder) + "\n";
    if (ftruncate(fd, 0) != 0 || write(fd, text.data(), text.size()) != static_cast<ssize_t>(text.size()))
      throw SystemError(env, errno, "write", path);
    // The descriptor stays open for the life of the process: closing it would give the lock up.
    fd.Release();
  } else if (fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK) {
    holder = lock.l_pid;
  }
  Napi::Object result = Napi::Object::New(env);
  result.Set("locked", isLocked);
  result.Set("pid", holder);
  return result;
}

void EndWithin(int64_t milliseconds, int exitCode) {
  std::thread thread([milliseconds, exitCode] {
    std::this_thread::sleep_for(std::chrono::milliseconds(milliseconds));
    _exit(exitCode);
  });
  SharePriorityWith(thread.native_handle());
  thread.detach();
}

void BecomeSubreaper(Napi::Env env) {
  if (prctl(PR_SET_CHILD_SUBREAPER, 1) != 0) throw SystemError(env, errno, "prctl", "PR_SET_CHILD_SUBREAPER");
}

void Reap(int pid) {
  if (pid > 0) waitpid(pid, nullptr, WNOHANG);
}

bool HasAttribute(const std::string& path, const std::string& name) {
  return getxattr(path.c_str(), name.c_str(), nullptr, 0) >= 0;
}

Napi::Value PeerUser(Napi::Env env, int fd) {
  ucred credentials = {};
  socklen_t length = sizeof credentials;
  if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &credentials, &length) != 0)
    return env.Undefined();
  return Napi::Number::New(env, credentials.uid);
}

Napi::Value SocketPeer(Napi::Env env, int fd) {
  ucred credentials = {};
  socklen_t length = sizeof credentials;
  if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &credentials, &length) != 0)
    return env.Undefined();
  // The first call fails with ERANGE and reports the size. Linux before 4.13 lacks the option.
  length = 0;
  getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, nullptr, &length);
  std::vector<gid_t> ids(length / sizeof(gid_t));
  if (getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, ids.data(), &length) != 0) ids.clear();
  Napi::Array groups = Napi::Array::New(env, ids.size());
  for (uint32_t i = 0; i < ids.size(); i++) groups.Set(i, ids[i]);
  Napi::Object peer = Napi::Object::New(env);
  peer.Set("pid", credentials.pid);
  peer.Set("uid", credentials.uid);
  peer.Set("gid", credentials.gid);
  peer.Set("groups", groups);
  return peer;
}

}  // namespace

/** Process control for the daemon: scheduling, readiness notification and the pid file lock. */
static const Exports kProcessExports([](Napi::Object exports) {
  Export<RoundRobinRange>(exports, "roundRobinRange");
  Export<SetChildrenOrdinary>(exports, "setChildrenOrdinary");
  Export<AreChildrenOrdinary>(exports, "areChildrenOrdinary");
  Export<SetRoundRobin>(exports, "setRoundRobin");
  Export<SetNice>(exports, "setNice");
  Export<SendDatagram>(exports, "sendDatagram");
  Export<SdNotify>(exports, "sdNotify");
  Export<EndWithin>(exports, "endWithin");
  Export<BecomeSubreaper>(exports, "becomeSubreaper");
  Export<Reap>(exports, "reap");
  Export<HasAttribute>(exports, "hasAttribute");
  Export<PeerUser>(exports, "peerUser");
  Export<SocketPeer>(exports, "socketPeer");
  Export<LockPidFile>(exports, "lockPidFile");
});

}  // namespace chorale
