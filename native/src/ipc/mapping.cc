#include "mapping.h"

#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <map>
#include <mutex>

namespace chorale {

namespace {

constexpr int kOnFault = 1;  // MLOCK_ONFAULT, which older C libraries lack.

std::mutex mutex;
bool locking = false;

/** The end of each mapping, by its start. */
std::map<uintptr_t, uintptr_t> mappings;

}  // namespace

std::shared_ptr<Mapping> Mapping::Create(size_t bytes) {
  void* data = mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (data == MAP_FAILED) return nullptr;
  const std::lock_guard<std::mutex> guard(mutex);
  const auto begin = reinterpret_cast<uintptr_t>(data);
  mappings[begin] = begin + bytes;
  // Over the limit the mapping stays unlocked. That is slower at worst, while an error would stop the transport.
  if (locking) LockPages(begin, begin + bytes);
  return std::shared_ptr<Mapping>(new Mapping(static_cast<uint8_t*>(data), bytes));
}

Mapping::~Mapping() {
  const std::lock_guard<std::mutex> guard(mutex);
  mappings.erase(reinterpret_cast<uintptr_t>(data_));
  munmap(data_, bytes_);
}

bool LockPages(uintptr_t begin, uintptr_t end) {
  const uintptr_t page = static_cast<uintptr_t>(sysconf(_SC_PAGESIZE));
  begin = begin / page * page;
  end = (end + page - 1) / page * page;
  return syscall(SYS_mlock2, begin, end - begin, kOnFault) == 0;
}

bool LockMappings() {
  const std::lock_guard<std::mutex> guard(mutex);
  for (const auto& [begin, end] : mappings)
    if (!LockPages(begin, end)) return false;
  locking = true;
  return true;
}

}  // namespace chorale
