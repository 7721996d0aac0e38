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

int BindAbstract(Napi::Env env, const std::string& name) {
  if (name.empty()) throw Napi::TypeError::New(env, "A name is required.");
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (name.size() >= sizeof address.sun_path) throw SystemError(env, ENAMETOOLONG, "bind", name);
  std::memcpy(address.sun_path + 1, name.data(), name.size());
  OwnedFd fd(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (fd < 0) throw SystemError(env, errno, "socket", name);
  const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size());
  if (bind(fd, reinterpret_cast<const sockaddr*>(&address), length) != 0) throw SystemError(env, errno, "bind", name);
  return fd.Release();
}

void MakeFifo(Napi::Env env, const std::string& path) {
  if (mkfifo(path.c_str(), 0600) != 0) throw SystemError(env, errno, "mkfifo", path);
}

Napi::Value OpenPipe(Napi::Env env) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0) throw SystemError(env, errno, "pipe2", "between threads");
  Napi::Object result = Napi::Object::New(env);
  result.Set("readFd", ends[0]);
  result.Set("writeFd", ends[1]);
  return result;
}

bool LockFile(int fd) {
  struct flock lock {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  return fcntl(fd, F_OFD_SETLK, &lock) == 0;
}

bool Flock(Napi::Env env, int fd, bool isShared) {
  const int mode = isShared ? LOCK_SH : LOCK_EX;
  const bool locked = flock(fd, mode | LOCK_NB) == 0;
  if (!locked && errno != EWOULDBLOCK) throw SystemError(env, errno, "flock", "a lock file");
  return locked;
}

Napi::Value ConfigureWatchdog(Napi::Env env, int fd, int seconds) {
  watchdog_info support{};
  if (ioctl(fd, WDIOC_GETSUPPORT, &support) != 0) throw SystemError(env, errno, "ioctl", "WDIOC_GETSUPPORT");
  // A driver that refuses the timeout keeps its own, which the caller judges.
  if (ioctl(fd, WDIOC_SETTIMEOUT, &seconds) != 0 && ioctl(fd, WDIOC_GETTIMEOUT, &seconds) != 0)
    throw SystemError(env, errno, "ioctl", "WDIOC_GETTIMEOUT");
  Napi::Object result = Napi::Object::New(env);
  result.Set("seconds", seconds);
  result.Set("hasMagicClose", (support.options & WDIOF_MAGICCLOSE) != 0);
  return result;
}

}  // namespace

/** System calls on files and sockets that Node.js lacks. */
static const Exports kDescriptorsExports([](Napi::Object exports) {
  Export<BindAbstract>(exports, "bindAbstract");
  Export<MakeFifo>(exports, "makeFifo");
  Export<OpenPipe>(exports, "openPipe");
  Export<LockFile>(exports, "lockFile");
  Export<Flock>(exports, "flock");
  Export<ConfigureWatchdog>(exports, "configureWatchdog");
});

}  // namespace chorale
