#include <dirent.h>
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

namespace chorale {

namespace {

/** Linux schedules threads, so a process-wide setting is applied to each of them. Later threads inherit it. */
std::vector<pid_t> Threads(Napi::Env env) {
  std::vector<pid_t> threads;
  DIR* directory = opendir("/proc/self/task");
  if (directory == nullptr) throw SystemError(env, errno, "opendir", "/proc/self/task");
  while (const dirent* entry = readdir(directory)) {
    const pid_t thread = std::atoi(entry->d_name);
    if (thread > 0) threads.push_back(thread);
  }
  closedir(directory);
  return threads;
}

int IntArgument(const Napi::CallbackInfo& info, const char* usage) {
  if (info.Length() < 1 || !info[0].IsNumber()) throw Napi::TypeError::New(info.Env(), usage);
  return info[0].As<Napi::Number>().Int32Value();
}

std::string TextArgument(const Napi::CallbackInfo& info, const char* usage) {
  if (info.Length() < 1 || !info[0].IsString()) throw Napi::TypeError::New(info.Env(), usage);
  std::string text = info[0].As<Napi::String>();
  if (text.find('\0') != std::string::npos) throw Napi::TypeError::New(info.Env(), usage);
  return text;
}

Napi::Value RoundRobinRange(const Napi::CallbackInfo& info) {
  Napi::Object range = Napi::Object::New(info.Env());
  range.Set("min", Napi::Number::New(info.Env(), sched_get_priority_min(SCHED_RR)));
  range.Set("max", Napi::Number::New(info.Env(), sched_get_priority_max(SCHED_RR)));
  return range;
}

void SetRoundRobin(const Napi::CallbackInfo& info) {
  sched_param parameters{};
  parameters.sched_priority = IntArgument(info, "setRoundRobin(priority) takes a number.");
  for (const pid_t thread : Threads(info.Env()))
    if (sched_setscheduler(thread, SCHED_RR, &parameters) != 0 && errno != ESRCH)
      throw SystemError(info.Env(), errno, "sched_setscheduler", "SCHED_RR " + std::to_string(parameters.sched_priority));
}

void SetChildrenOrdinary(const Napi::CallbackInfo& info) {
  // Clearing the flag needs a privilege that the priority does not. If that fails the flag stays, and affects only later threads.
  const int policy = sched_getscheduler(0) & ~SCHED_RESET_ON_FORK;
  sched_param parameters{};
  if (policy < 0 || sched_getparam(0, &parameters) != 0) return;
  const bool ordinary = info.Length() > 0 && info[0].ToBoolean();
  sched_setscheduler(0, ordinary ? policy | SCHED_RESET_ON_FORK : policy, &parameters);
}

void SetNice(const Napi::CallbackInfo& info) {
  const int nice = IntArgument(info, "setNice(value) takes a number.");
  for (const pid_t thread : Threads(info.Env()))
    if (setpriority(PRIO_PROCESS, static_cast<id_t>(thread), nice) != 0 && errno != ESRCH)
      throw SystemError(info.Env(), errno, "setpriority", std::to_string(nice));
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

void SendDatagram(const Napi::CallbackInfo& info) {
  if (info.Length() < 2 || !info[0].IsString() || !info[1].IsString())
    throw Napi::TypeError::New(info.Env(), "sendDatagram(path, text) takes two strings.");
  const std::string path = info[0].ToString();
  SendTo(info.Env(), path, info[1].ToString(), path);
}

Napi::Value SdNotify(const Napi::CallbackInfo& info) {
  Napi::Env env = info.Env();
  const std::string text = TextArgument(info, "sdNotify(state) takes a string.");
  const char* path = std::getenv("NOTIFY_SOCKET");
  if (path == nullptr || path[0] == '\0') return Napi::Boolean::New(env, false);
  SendTo(env, path, text, std::string("NOTIFY_SOCKET ") + path);
  return Napi::Boolean::New(env, true);
}

Napi::Value LockPidFile(const Napi::CallbackInfo& info) {
  Napi::Env env = info.Env();
  const std::string path = TextArgument(info, "lockPidFile(path) takes a path.");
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

void EndWithin(const Napi::CallbackInfo& info) {
  Napi::Env env = info.Env();
  if (info.Length() < 2 || !info[0].IsNumber() || !info[1].IsNumber())
    throw Napi::TypeError::New(env, "endWithin(milliseconds, exitCode) takes two numbers.");
  const int64_t milliseconds = info[0].As<Napi::Number>().Int64Value();
  const int exitCode = info[1].As<Napi::Number>().Int32Value();
  std::thread([milliseconds, exitCode] {
    std::this_thread::sleep_for(std::chrono::milliseconds(milliseconds));
    _exit(exitCode);
  }).detach();
}

void BecomeSubreaper(const Napi::CallbackInfo& info) {
  if (prctl(PR_SET_CHILD_SUBREAPER, 1) != 0) throw SystemError(info.Env(), errno, "prctl", "PR_SET_CHILD_SUBREAPER");
}

void Reap(const Napi::CallbackInfo& info) {
  const int pid = IntArgument(info, "reap(pid) takes a number.");
  if (pid > 0) waitpid(pid, nullptr, WNOHANG);
}

Napi::Value HasAttribute(const Napi::CallbackInfo& info) {
  if (info.Length() < 2 || !info[0].IsString() || !info[1].IsString())
    throw Napi::TypeError::New(info.Env(), "hasAttribute(path, name) takes two strings.");
  const std::string path = info[0].ToString(), name = info[1].ToString();
  return Napi::Boolean::New(info.Env(), getxattr(path.c_str(), name.c_str(), nullptr, 0) >= 0);
}

Napi::Value PeerUser(const Napi::CallbackInfo& info) {
  if (info.Length() < 1 || !info[0].IsNumber()) throw Napi::TypeError::New(info.Env(), "peerUser(fd) takes a number.");
  ucred credentials = {};
  socklen_t length = sizeof credentials;
  if (getsockopt(info[0].ToNumber().Int32Value(), SOL_SOCKET, SO_PEERCRED, &credentials, &length) != 0)
    return info.Env().Undefined();
  return Napi::Number::New(info.Env(), credentials.uid);
}

}  // namespace

/** Process control for the daemon: scheduling, readiness notification and the pid file lock. */
void DefineProcess(Napi::Object exports) {
  Export(exports, "roundRobinRange", RoundRobinRange);
  Export(exports, "setChildrenOrdinary", SetChildrenOrdinary);
  Export(exports, "setRoundRobin", SetRoundRobin);
  Export(exports, "setNice", SetNice);
  Export(exports, "sendDatagram", SendDatagram);
  Export(exports, "sdNotify", SdNotify);
  Export(exports, "endWithin", EndWithin);
  Export(exports, "becomeSubreaper", BecomeSubreaper);
  Export(exports, "reap", Reap);
  Export(exports, "hasAttribute", HasAttribute);
  Export(exports, "peerUser", PeerUser);
  Export(exports, "lockPidFile", LockPidFile);
}

}  // namespace chorale
