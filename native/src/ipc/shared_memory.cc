#include "shared_memory.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>

#include "../owned_fd.h"
#include "../binding.h"
#include "fault_guard.h"
#include "semaphore.h"

namespace chorale {

namespace {

constexpr size_t kMaxBytes = size_t{1} << 30;

size_t PageSize() { return static_cast<size_t>(sysconf(_SC_PAGESIZE)); }

/** Memory maps reserved for the rest of this process, and maps granted between two checks. */
constexpr int kSpareMaps = 1500;
constexpr int kMapsAtOnce = 250;

/**
 * Tests whether this process can create this many more memory maps. A process that cannot map its own heap aborts, and the kernel
 * exposes no count.
 */
bool HasRoomForMaps(int maps) {
  const size_t page = PageSize();
  // Shared, so that the kernel never merges it with a neighbouring mapping.
  void* base = mmap(nullptr, maps * page, PROT_NONE, MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (base == MAP_FAILED) return false;
  bool room = true;
  for (int i = 1; i < maps && room; i += 2)
    room = mprotect(static_cast<uint8_t*>(base) + i * page, page, PROT_READ) == 0;
  munmap(base, maps * page);
  return room;
}

/** Accounts for one more file mapping. Returns false if that would use the reserve. */
bool TakeMap() {
  static std::atomic<int> granted{0};
  if (granted.fetch_sub(1, std::memory_order_relaxed) > 0) return true;
  const bool room = HasRoomForMaps(kSpareMaps + kMapsAtOnce);
  granted.store(room ? kMapsAtOnce - 1 : 0, std::memory_order_relaxed);
  return room;
}

/** `options.backed` bytes are allocated up front, so that a memory shortage is noticed now. */
void CreateFile(Napi::Env env, const std::string& path, size_t bytes, Napi::Object options, OwnedFd* file) {
  const auto option = [&](const char* name) { return Argument<std::optional<uint32_t>>(options.Get(name)); };
  const size_t backed = std::min<size_t>(option("backed").value_or(bytes), bytes);
  const uint32_t uid = option("uid").value_or(geteuid()), gid = option("gid").value_or(getegid());
  file->Reset(open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600));
  if (*file < 0) throw SystemError(env, errno, "open", path);
  const auto fail = [&](int error, const char* step) {
    unlink(path.c_str());
    throw SystemError(env, error, step, path);
  };
  if (ftruncate(*file, static_cast<off_t>(bytes)) != 0) fail(errno, "ftruncate");
  if (const int error = posix_fallocate(*file, 0, static_cast<off_t>(backed)); error != 0) fail(error, "posix_fallocate");
  const bool isForOther = uid != geteuid() || gid != getegid();
  if (isForOther && fchown(*file, uid, gid) != 0 && geteuid() == 0) fail(errno, "fchown");
  if (fchmod(*file, 0600) != 0) fail(errno, "fchmod");
}

/** If `owner` is a number, the file must belong to that user and have no other hard link. */
void OpenFile(Napi::Env env, const std::string& path, size_t bytes, Napi::Value owner, OwnedFd* file) {
  file->Reset(open(path.c_str(), O_RDWR | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
  if (*file < 0) throw SystemError(env, errno, "open", path);
  struct stat is;
  if (fstat(*file, &is) != 0) throw SystemError(env, errno, "fstat", path);
  if (!S_ISREG(is.st_mode) || static_cast<size_t>(is.st_size) < bytes) throw SystemError(env, EINVAL, "map", path);
  if (owner.IsNumber() && (is.st_uid != owner.As<Napi::Number>().Uint32Value() || is.st_nlink != 1))
    throw SystemError(env, EPERM, "map", path);
}

/** Whether any process has the file open or mapped for writing. True if that cannot be determined. */
bool HasWriter(const std::string& path) {
  const OwnedFd file(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
  // A read lease is granted only while there is no writer; it ends with the descriptor.
  return file < 0 || fcntl(file, F_SETLEASE, F_RDLCK) != 0;
}

/** Creates an anonymous memory file, which cannot be left behind or truncated, and returns its descriptor. */
int CreateMemoryFile(Napi::Env env, int64_t bytes) {
  OwnedFd fd(memfd_create("chorale", MFD_CLOEXEC | MFD_ALLOW_SEALING));
  if (fd < 0 || ftruncate(fd, bytes) != 0 || fcntl(fd, F_ADD_SEALS, F_SEAL_SHRINK) != 0)
    throw SystemError(env, errno, "memfd_create", "chorale");
  return fd.Release();
}

}  // namespace

std::shared_ptr<SharedMapping> SharedMapping::Map(int fd, size_t bytes) {
  if (!TakeMap()) {
    errno = ENOMEM;
    return nullptr;
  }
  void* base = mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (base == MAP_FAILED) return nullptr;
  // A truncated file still reads as zeros up to the end of its last page.
  const int seals = fcntl(fd, F_GET_SEALS);
  const int place = fault_guard::Register(base, bytes, seals < 0 || (seals & F_SEAL_SHRINK) == 0);
  if (place >= 0) return std::shared_ptr<SharedMapping>(new SharedMapping(static_cast<uint8_t*>(base), bytes, place));
  munmap(base, bytes);
  errno = ENOMEM;
  return nullptr;
}

SharedMapping::~SharedMapping() {
  fault_guard::Unregister(place_);
  munmap(data_, bytes_);
}

/** The JavaScript side of a mapped file: `new SharedMemory(path, bytes, options)` in core/platform/native-ipc.ts. */
class SharedMemory : public Wrapped<SharedMemory> {
 public:
  static void Define(Napi::Object exports) {
    Napi::Env env = exports.Env();
    Export<CreateMemoryFile>(exports, "createMemoryFile");
    ExportClass(exports, "SharedMemory", {
      Method<&SharedMemory::Close>("close"),
      Method<&SharedMemory::Discard>("discard"),
      Method<&SharedMemory::InitSemaphore>("initSemaphore"),
      Method<&SharedMemory::PostSemaphore>("postSemaphore"),
      Method<&SharedMemory::TryWaitSemaphore>("tryWaitSemaphore"),
      Method<&SharedMemory::SemaphoreValue>("semaphoreValue"),
    });
    exports.Set("pageBytes", static_cast<double>(PageSize()));
    Export<HasWriter>(exports, "hasWriter");
    int32_t* faults = fault_guard::Faults();
    if (faults == nullptr) throw SystemError(env, ENOMEM, "mmap", "of the table of mappings");
    // Never freed, and the same memory in every environment that loads the addon.
    Napi::ArrayBuffer counts = Napi::ArrayBuffer::New(env, faults, fault_guard::kMaxMappings * sizeof(int32_t));
    exports.Set("sharedMemoryFaults", Napi::Int32Array::New(env, fault_guard::kMaxMappings, counts, 0));
  }

  explicit SharedMemory(const Napi::CallbackInfo& info) : Wrapped(info) {
    Napi::Env env = info.Env();
    const std::string path = info[0].IsNumber() ? info[0].ToString().Utf8Value() : Argument<std::string>(info[0]);
    const auto size = Argument<int64_t>(info[1]);
    const Napi::Object options = info[2].IsObject() ? info[2].As<Napi::Object>() : Napi::Object::New(env);
    if (size < 1 || static_cast<size_t>(size) > kMaxBytes) throw Napi::RangeError::New(env, "bytes must be 1 to 1 GiB.");
    const size_t bytes = static_cast<size_t>(size);
    const bool create = options.Get("create").ToBoolean();
    OwnedFd file;
    if (info[0].IsNumber()) {
      file.Reset(fcntl(info[0].As<Napi::Number>().Int32Value(), F_DUPFD_CLOEXEC, 0));
    } else if (create) {
      CreateFile(env, path, bytes, options, &file);
    } else {
      OpenFile(env, path, bytes, options.Get("owner"), &file);
    }
    mapping_ = SharedMapping::Map(file, bytes);
    if (!mapping_) {
      const int error = errno;
      if (create) unlink(path.c_str());
      throw SystemError(env, error, "mmap", path + " (see vm.max_map_count)");
    }
    Napi::ArrayBuffer buffer = Share(env, mapping_);
    buffer_ = Napi::Weak(buffer);
    Napi::Object self = info.This().As<Napi::Object>();
    self.Set("buffer", buffer);
    self.Set("place", mapping_->place());
  }

 private:
  void Close() {
    if (!mapping_) return;
    // Detaching empties the buffer for its remaining holders. The file is unmapped with the last native reference.
    Napi::ArrayBuffer buffer = buffer_.Value();
    if (!buffer.IsEmpty()) buffer.Detach();
    buffer_.Reset();
    mapping_.reset();
  }

  void Discard(int64_t offset) {
    if (!mapping_) throw Napi::Error::New(Env(), "The SharedMemory is closed.");
    const size_t page = PageSize();
    const size_t from = (static_cast<size_t>(std::max<int64_t>(0, offset)) + page - 1) / page * page;
    // If the file system does not support this, the memory stays allocated.
    if (from < mapping_->bytes()) madvise(mapping_->data() + from, mapping_->bytes() - from, MADV_REMOVE);
  }

  void InitSemaphore(Napi::Value offset) { Semaphore(mapping_, offset).Init(); }

  void PostSemaphore(Napi::Value offset, std::optional<uint32_t> times) {
    Semaphore(mapping_, offset).Post(times.value_or(1));
  }

  bool TryWaitSemaphore(Napi::Value offset) { return Semaphore(mapping_, offset).TryWait(); }

  int SemaphoreValue(Napi::Value offset) { return Semaphore(mapping_, offset).Value(); }

  friend std::shared_ptr<SharedMapping> MappingArgument(Napi::Value value);

  std::shared_ptr<SharedMapping> mapping_;
  Napi::Reference<Napi::ArrayBuffer> buffer_;
};

std::shared_ptr<SharedMapping> MappingArgument(Napi::Value value) { return SharedMemory::Of(value, "A SharedMemory is required.").mapping_; }

static const Exports kSharedMemoryExports(SharedMemory::Define);

}  // namespace chorale
