#include <fcntl.h>
#include <linux/watchdog.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstring>
#include <string>

#include "../binding.h"
#include "../owned_fd.h"

namespace chorale {

namespace {

int IntAt(const Napi::CallbackInfo& info, size_t at) {
  if (!info[at].IsNumber()) throw Napi::TypeError::New(info.Env(), "A number is required.");
  return info[at].As<Napi::Number>().Int32Value();
}

std::string Name(const Napi::CallbackInfo& info) {
  const std::string name = info[0].IsString() ? info[0].As<Napi::String>().Utf8Value() : "";
  if (name.empty() || name.find('\0') != std::string::npos)
    throw Napi::TypeError::New(info.Env(), "A name without a zero byte is required.");
  return name;
}

Napi::Value BindAbstract(const Napi::CallbackInfo& info) {
  const std::string name = Name(info);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (name.size() >= sizeof address.sun_path) throw SystemError(info.Env(), ENAMETOOLONG, "bind", name);
  std::memcpy(address.sun_path + 1, name.data(), name.size());
  OwnedFd fd(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (fd < 0) throw SystemError(info.Env(), errno, "socket", name);
  const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size());
  if (bind(fd, reinterpret_cast<const sockaddr*>(&address), length) != 0) throw SystemError(info.Env(), errno, "bind", name);
  return Napi::Number::New(info.Env(), fd.Release());
}

void MakeFifo(const Napi::CallbackInfo& info) {
  const std::string path = Name(info);
  if (mkfifo(path.c_str(), 0600) != 0) throw SystemError(info.Env(), errno, "mkfifo", path);
}

Napi::Value LockFile(const Napi::CallbackInfo& info) {
  struct flock lock {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  return Napi::Boolean::New(info.Env(), fcntl(IntAt(info, 0), F_OFD_SETLK, &lock) == 0);
}

Napi::Value Flock(const Napi::CallbackInfo& info) {
  const int mode = info[1].ToBoolean() ? LOCK_SH : LOCK_EX;
  const bool locked = flock(IntAt(info, 0), mode | LOCK_NB) == 0;
  if (!locked && errno != EWOULDBLOCK) throw SystemError(info.Env(), errno, "flock", "a lock file");
  return Napi::Boolean::New(info.Env(), locked);
}

Napi::Value ConfigureWatchdog(const Napi::CallbackInfo& info) {
  Napi::Env env = info.Env();
  const int fd = IntAt(info, 0);
  int seconds = IntAt(info, 1);
  watchdog_info support{};
  if (ioctl(fd, WDIOC_GETSUPPORT, &support) != 0) throw SystemError(env, errno, "ioctl", "WDIOC_GETSUPPORT");
  // A driver that refuses the timeout keeps its own, which the caller judges.
  if (ioctl(fd, WDIOC_SETTIMEOUT, &seconds) != 0 && ioctl(fd, WDIOC_GETTIMEOUT, &seconds) != 0)
    throw SystemError(env, errno, "ioctl", "WDIOC_GETTIMEOUT");
  Napi::Object result = Napi::Object::New(env);
  result.Set("seconds", Napi::Number::New(env, seconds));
  result.Set("hasMagicClose", Napi::Boolean::New(env, (support.options & WDIOF_MAGICCLOSE) != 0));
  return result;
}

}  // namespace

/** System calls on files and sockets that Node.js lacks. */
void DefineDescriptors(Napi::Object exports) {
  Export(exports, "bindAbstract", BindAbstract);
  Export(exports, "makeFifo", MakeFifo);
  Export(exports, "lockFile", LockFile);
  Export(exports, "flock", Flock);
  Export(exports, "configureWatchdog", ConfigureWatchdog);
}

}  // namespace chorale
