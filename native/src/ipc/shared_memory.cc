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

constexpr napi_type_tag kSharedMemoryTag = {0x3f0a5be1c27d4986, 0xb18e6720d95c43fa};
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

/** Parameters of a new file. `backed` bytes are allocated up front, so that a memory shortage is noticed now. */
struct Creation {
  size_t bytes;
  size_t backed;
  uid_t uid;
  gid_t gid;
};

void CreateFile(Napi::Env env, const std::string& path, const Creation& how, OwnedFd* file) {
  file->Reset(open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600));
  if (*file < 0) throw SystemError(env, errno, "open", path);
  const auto fail = [&](int error, const char* step) {
    unlink(path.c_str());
    throw SystemError(env, error, step, path);
  };
  if (ftruncate(*file, static_cast<off_t>(how.bytes)) != 0) fail(errno, "ftruncate");
  if (const int error = posix_fallocate(*file, 0, static_cast<off_t>(how.backed)); error != 0) fail(error, "posix_fallocate");
  const bool isForOther = how.uid != geteuid() || how.gid != getegid();
  if (isForOther && fchown(*file, how.uid, how.gid) != 0 && geteuid() == 0) fail(errno, "fchown");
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
Napi::Value HasWriter(const Napi::CallbackInfo& info) {
  OwnedFd file;
  const std::string path = info[0].ToString();
  file.Reset(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
  // A read lease is granted only while there is no writer; it ends with the descriptor.
  return Napi::Boolean::New(info.Env(), file < 0 || fcntl(file, F_SETLEASE, F_RDLCK) != 0);
}

/** Creates an anonymous memory file, which cannot be left behind or truncated, and returns its descriptor. */
Napi::Value CreateMemoryFile(const Napi::CallbackInfo& info) {
  OwnedFd fd(memfd_create("chorale", MFD_CLOEXEC | MFD_ALLOW_SEALING));
  if (fd < 0 || ftruncate(fd, info[0].ToNumber().Int64Value()) != 0 || fcntl(fd, F_ADD_SEALS, F_SEAL_SHRINK) != 0)
    throw SystemError(info.Env(), errno, "memfd_create", "chorale");
  return Napi::Number::New(info.Env(), fd.Release());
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
  munmap(data_, mapped_);
}

void SharedMemory::Define(Napi::Env env, Napi::Object exports) {
  Export(exports, "createMemoryFile", CreateMemoryFile);
  exports.Set("SharedMemory", DefineClass(env, "SharedMemory",
                                          {
                                              InstanceMethod<&SharedMemory::Close>("close"),
                                              InstanceMethod<&SharedMemory::Discard>("discard"),
                                              InstanceMethod<&SharedMemory::InitSemaphore>("initSemaphore"),
                                              InstanceMethod<&SharedMemory::PostSemaphore>("postSemaphore"),
                                              InstanceMethod<&SharedMemory::TryWaitSemaphore>("tryWaitSemaphore"),
                                              InstanceMethod<&SharedMemory::SemaphoreValue>("semaphoreValue"),
                                          }));
  exports.Set("pageBytes", Napi::Number::New(env, static_cast<double>(PageSize())));
  Export(exports, "hasWriter", HasWriter);
  int32_t* faults = fault_guard::Faults();
  if (faults == nullptr) throw SystemError(env, ENOMEM, "mmap", "of the table of mappings");
  // Never freed, and the same memory in every environment that loads the addon.
  Napi::ArrayBuffer counts = Napi::ArrayBuffer::New(env, faults, fault_guard::kMaxMappings * sizeof(int32_t));
  exports.Set("sharedMemoryFaults", Napi::Int32Array::New(env, fault_guard::kMaxMappings, counts, 0));
}

SharedMemory::SharedMemory(const Napi::CallbackInfo& info) : Napi::ObjectWrap<SharedMemory>(info) {
  Napi::Env env = info.Env();
  if (info.Length() < 2 || !(info[0].IsString() || info[0].IsNumber()) || !info[1].IsNumber())
    throw Napi::TypeError::New(env, "SharedMemory(file, bytes, options) takes a path or a descriptor, and a number.");
  const std::string path = info[0].ToString();
  const int64_t size = info[1].As<Napi::Number>().Int64Value();
  const Napi::Object options = info[2].IsObject() ? info[2].As<Napi::Object>() : Napi::Object::New(env);
  if (size < 1 || static_cast<size_t>(size) > kMaxBytes) throw Napi::RangeError::New(env, "bytes must be 1 to 1 GiB.");
  const size_t bytes = static_cast<size_t>(size);
  const bool create = options.Get("create").ToBoolean();
  OwnedFd file;
  if (info[0].IsNumber()) {
    file.Reset(fcntl(info[0].As<Napi::Number>().Int32Value(), F_DUPFD_CLOEXEC, 0));
  } else if (create) {
    const auto number = [&](const char* name, uint32_t missing) {
      const Napi::Value value = options.Get(name);
      return value.IsNumber() ? value.As<Napi::Number>().Uint32Value() : missing;
    };
    const size_t backed = std::min<size_t>(number("backed", static_cast<uint32_t>(bytes)), bytes);
    CreateFile(env, path, {bytes, backed, number("uid", geteuid()), number("gid", getegid())}, &file);
  } else {
    OpenFile(env, path, bytes, options.Get("owner"), &file);
  }
  mapping_ = SharedMapping::Map(file, bytes);
  if (!mapping_) {
    const int error = errno;
    if (create) unlink(path.c_str());
    throw SystemError(env, error, "mmap", path + " (see vm.max_map_count)");
  }
  using Holder = std::shared_ptr<SharedMapping>;
  Napi::ArrayBuffer buffer = Napi::ArrayBuffer::New(
      env, mapping_->data(), mapping_->mapped(), [](Napi::Env, void*, Holder* holder) { delete holder; },
      new Holder(mapping_));
  buffer_ = Napi::Weak(buffer);
  // The bytes are not JavaScript memory. Counting them would trigger a full garbage collection every few connections.
  // Node.js 24 and later would abort at exit, when they detach a buffer that is still open before any hook could restore the count.
  const uint32_t major = Napi::VersionManagement::GetNodeVersion(env)->major;
  if (major < 23) {
    uncounted_ = static_cast<int64_t>(mapping_->mapped());
    Napi::MemoryManagement::AdjustExternalMemory(env, -uncounted_);
  }
  Napi::Object self = info.This().As<Napi::Object>();
  self.TypeTag(&kSharedMemoryTag);
  self.Set("buffer", buffer);
  self.Set("place", Napi::Number::New(env, mapping_->place()));
}

SharedMemory::~SharedMemory() { RestoreCount(); }

/** V8 subtracts the buffer's size when it detaches or frees it. */
void SharedMemory::RestoreCount() {
  if (uncounted_ == 0) return;
  int64_t total = 0;
  napi_adjust_external_memory(Env(), uncounted_, &total);
  uncounted_ = 0;
}

std::shared_ptr<SharedMapping> SharedMemory::From(Napi::Value value) {
  if (!value.IsObject() || !value.As<Napi::Object>().CheckTypeTag(&kSharedMemoryTag))
    throw Napi::TypeError::New(value.Env(), "A SharedMemory is required.");
  return Unwrap(value.As<Napi::Object>())->mapping_;
}

void SharedMemory::Close(const Napi::CallbackInfo&) {
  if (!mapping_) return;
  // Detaching empties the buffer for its remaining holders. The file is unmapped with the last native reference.
  Napi::ArrayBuffer buffer = buffer_.Value();
  RestoreCount();
  if (!buffer.IsEmpty()) buffer.Detach();
  buffer_.Reset();
  mapping_.reset();
}

void SharedMemory::Discard(const Napi::CallbackInfo& info) {
  if (!mapping_ || !info[0].IsNumber()) throw Napi::Error::New(info.Env(), "discard(from) takes a number, before close.");
  const size_t page = PageSize();
  const size_t from = (static_cast<size_t>(std::max<int64_t>(0, info[0].As<Napi::Number>().Int64Value())) + page - 1) / page * page;
  // If the file system does not support this, the memory stays allocated.
  if (from < mapping_->mapped()) madvise(mapping_->data() + from, mapping_->mapped() - from, MADV_REMOVE);
}

void SharedMemory::InitSemaphore(const Napi::CallbackInfo& info) { SemaphoreAt(mapping_, info[0]).Init(); }

void SharedMemory::PostSemaphore(const Napi::CallbackInfo& info) {
  SemaphoreAt(mapping_, info[0]).Post(info[1].IsNumber() ? info[1].As<Napi::Number>().Uint32Value() : 1);
}

Napi::Value SharedMemory::TryWaitSemaphore(const Napi::CallbackInfo& info) {
  return Napi::Boolean::New(info.Env(), SemaphoreAt(mapping_, info[0]).TryWait());
}

Napi::Value SharedMemory::SemaphoreValue(const Napi::CallbackInfo& info) {
  return Napi::Number::New(info.Env(), SemaphoreAt(mapping_, info[0]).Value());
}

}  // namespace chorale
