#include <arpa/inet.h>
#include <dirent.h>
#include <fcntl.h>
#include <netdb.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "../job_pool.h"

namespace chorale {

namespace {

/** The results of a call besides its return value. Each field ends with a zero byte. */
struct Fields {
  void Add(const std::string& field) { text.append(field).push_back('\0'); }

  template <typename... Numbers>
  int AddNumbers(Numbers... numbers) {
    (Add(std::to_string(numbers)), ...);
    return 0;
  }

  std::string text;
};

/** Returns -1 and sets errno if it fails. */
using SystemCall = std::function<int64_t(Fields&)>;
using Done = Napi::Function;
using Path = const std::string&;

class BlockingCall : public JobPool::Job {
 public:
  BlockingCall(Done done, SystemCall call, Napi::Object memory) : done_(Napi::Persistent(done)), call_(std::move(call)) {
    if (!memory.IsEmpty()) memory_ = Napi::Persistent(memory);
  }

 private:
  void Run() override {
    do result_ = call_(fields_);
    while (result_ == -1 && errno == EINTR);
    if (result_ == -1) result_ = -errno;
  }

  void Finish() override {
    // Only the C interface is safe here: in a worker that is being terminated, even the creation of an exception fails.
    const napi_env env = done_.Env();
    napi_value done, arguments[2], thrown;
    if (napi_get_reference_value(env, done_, &done) != napi_ok || napi_create_int64(env, result_, &arguments[0]) != napi_ok) return;
    if (napi_create_string_utf8(env, fields_.text.data(), fields_.text.size(), &arguments[1]) != napi_ok) return;
    if (napi_make_callback(env, nullptr, done, done, 2, arguments, nullptr) != napi_pending_exception) return;
    napi_get_and_clear_last_exception(env, &thrown);
    napi_fatal_exception(env, thrown);
  }

  const Napi::FunctionReference done_;
  const SystemCall call_;
  /** Keeps the bytes of a read or a write alive. */
  Napi::ObjectReference memory_;
  Fields fields_;
  int64_t result_ = 0;
};

void Queue(Done done, SystemCall call, Napi::Object memory = {}, JobPool::Kind kind = JobPool::kFiles) {
  JobPool::Of(done.Env(), kind).Queue(std::make_unique<BlockingCall>(done, std::move(call), memory));
}

const char* Plain(Path path) { return path.c_str(); }
int64_t Plain(int64_t number) { return number; }

/** A system call that takes paths and numbers, and has only its return value. */
template <auto Function, typename... Parameters>
void Simple(Done done, Parameters... arguments) {
  Queue(done, [=](Fields&) { return Function(Plain(arguments)...); });
}

void Open(Done done, Path path, int flags, uint32_t mode) {
  Queue(done, [=, &pool = JobPool::Of(done.Env(), JobPool::kFiles)](Fields&) {
    const int fd = open(path.c_str(), flags | O_CLOEXEC, mode);
    if (fd >= 0) pool.Own(fd);
    return fd;
  });
}

void Close(Done done, int fd) {
  Queue(done, [=, &pool = JobPool::Of(done.Env(), JobPool::kFiles)](Fields&) {
    pool.Disown(fd);
    // An interrupted call has closed the descriptor too, and must not be repeated.
    return close(fd) == 0 || errno == EINTR ? 0 : -1;
  });
}

void Read(Done done, int fd, Napi::Uint8Array bytes, int64_t offset) {
  Queue(done, [fd, offset, to = bytes.Data(), length = bytes.ByteLength()](Fields&) { return pread(fd, to, length, offset); }, bytes);
}

void Write(Done done, int fd, Napi::Array list, int64_t offset) {
  std::vector<iovec> parts(list.Length());
  Napi::Array kept = Napi::Array::New(done.Env(), parts.size());
  for (uint32_t i = 0; i < parts.size(); i++) {
    auto part = Argument<Napi::Uint8Array>(list.Get(i));
    kept.Set(i, part);
    parts[i] = {part.Data(), part.ByteLength()};
  }
  Queue(done, [=](Fields&) { return pwritev(fd, parts.data(), static_cast<int>(parts.size()), offset); }, kept);
}

template <auto Function, typename File>
void Stat(Done done, File file) {
  Queue(done, [=](Fields& fields) {
    struct stat s;
    if (Function(Plain(file), &s) != 0) return -1;
    return fields.AddNumbers(s.st_dev, s.st_ino, s.st_mode, s.st_nlink, s.st_uid, s.st_gid, s.st_size);
  });
}

/** Linux grants a write lease only if the file is open nowhere else. The lease ends at once, because it would delay any other opener. */
void IsOnlyDescriptor(Done done, int fd) {
  Queue(done, [=](Fields&) { return fcntl(fd, F_SETLEASE, F_WRLCK) == 0 && fcntl(fd, F_SETLEASE, F_UNLCK) == 0 ? 1 : 0; });
}

void StatFileSystem(Done done, Path path) {
  Queue(done, [=](Fields& fields) {
    struct statfs s;
    if (statfs(path.c_str(), &s) != 0) return -1;
    return fields.AddNumbers(s.f_type, s.f_frsize, s.f_blocks, s.f_bfree, s.f_bavail, s.f_files, s.f_ffree);
  });
}

void ReadDirectory(Done done, Path path) {
  Queue(done, [=](Fields& fields) {
    dirent** entries;
    const int count = scandir(path.c_str(), &entries, nullptr, nullptr);
    for (int i = 0; i < count; free(entries[i++])) fields.Add(entries[i]->d_name);
    if (count >= 0) free(entries);
    return count;
  });
}

void LookUp(Done done, const std::string& name) {
  const auto lookUp = [=](Fields& fields) {
    addrinfo hints{}, *found;
    hints.ai_socktype = SOCK_STREAM;
    if (getaddrinfo(name.c_str(), nullptr, &hints, &found) != 0) return 0;
    char text[INET6_ADDRSTRLEN];
    for (const addrinfo* one = found; one != nullptr; one = one->ai_next)
      if (uv_ip_name(one->ai_addr, text, sizeof text) == 0) fields.Add(text);
    freeaddrinfo(found);
    return 0;
  };
  Queue(done, lookUp, {}, JobPool::kNames);
}

}  // namespace

/** core/platform/native-calls.ts describes the interface. */
static const Exports kBlockingCallsExports([](Napi::Object exports) {
  Napi::Object calls = Napi::Object::New(exports.Env());
  Export<Open>(calls, "open");
  Export<Close>(calls, "close");
  Export<Read>(calls, "read");
  Export<Write>(calls, "write");
  Export<Simple<fsync, int>>(calls, "fsync");
  Export<Simple<fdatasync, int>>(calls, "fdatasync");
  Export<Simple<ftruncate, int, int64_t>>(calls, "ftruncate");
  Export<Simple<fchown, int, uint32_t, uint32_t>>(calls, "fchown");
  Export<Simple<fchmod, int, uint32_t>>(calls, "fchmod");
  Export<Simple<mkdir, std::string, uint32_t>>(calls, "mkdir");
  Export<Simple<rmdir, std::string>>(calls, "rmdir");
  Export<Simple<unlink, std::string>>(calls, "unlink");
  Export<Simple<rename, std::string, std::string>>(calls, "rename");
  Export<Stat<stat, std::string>>(calls, "stat");
  Export<Stat<fstat, int>>(calls, "fstat");
  Export<IsOnlyDescriptor>(calls, "isOnlyDescriptor");
  Export<StatFileSystem>(calls, "statfs");
  Export<ReadDirectory>(calls, "scandir");
  Export<LookUp>(calls, "getaddrinfo");
  exports.Set("blockingCalls", calls);
});

}  // namespace chorale
