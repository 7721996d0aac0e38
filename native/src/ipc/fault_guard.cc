#include "fault_guard.h"

#include <signal.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <mutex>
#include <vector>

namespace chorale {
namespace fault_guard {

namespace {

struct Guarded {
  std::atomic<uintptr_t> base;
  std::atomic<size_t> bytes;
};

template <typename T>
T* Plain(size_t entries) {
  void* data = mmap(nullptr, entries * sizeof(T), PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  return data == MAP_FAILED ? nullptr : static_cast<T*>(data);
}

// Reached from a signal handler: plain memory that is never freed. Without it the addon does not load.
Guarded* const table = Plain<Guarded>(kMaxMappings);
int32_t* const faults = Plain<int32_t>(kMaxMappings);
std::atomic<int> used{0};
const auto page = static_cast<uintptr_t>(sysconf(_SC_PAGESIZE));
struct sigaction before;

std::mutex mutex;
std::vector<int> freeSlots;

int SlotOf(uintptr_t address) {
  const int limit = used.load(std::memory_order_acquire);
  for (int i = 0; i < limit; i++) {
    const uintptr_t base = table[i].base.load(std::memory_order_acquire);
    if (base != 0 && address >= base && address - base < table[i].bytes.load(std::memory_order_relaxed)) return i;
  }
  return -1;
}

void OnBusError(int number, siginfo_t* info, void* context) {
  const int saved = errno;
  const uintptr_t address = reinterpret_cast<uintptr_t>(info->si_addr);
  const int slot = info->si_code == BUS_ADRERR ? SlotOf(address) : -1;
  if (slot >= 0) {
    void* at = reinterpret_cast<void*>(address / page * page);
    if (mmap(at, page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0) != MAP_FAILED) {
      __atomic_add_fetch(&faults[slot], 1, __ATOMIC_RELEASE);
      errno = saved;
      return;
    }
  }
  if ((before.sa_flags & SA_SIGINFO) != 0 && before.sa_sigaction != nullptr) {
    before.sa_sigaction(number, info, context);
  } else if (before.sa_handler != SIG_DFL && before.sa_handler != SIG_IGN) {
    before.sa_handler(number);
  } else {
    // The instruction is retried, or the signal raised again, with the default action.
    signal(number, SIG_DFL);
    if (info->si_code <= 0) raise(number);
  }
  errno = saved;
}

bool InstallHandler() {
  static bool installed = false;
  if (installed) return true;
  struct sigaction action = {};
  action.sa_sigaction = OnBusError;
  action.sa_flags = SA_SIGINFO | SA_RESTART | SA_ONSTACK;
  sigemptyset(&action.sa_mask);
  installed = sigaction(SIGBUS, &action, &before) == 0;
  return installed;
}

}  // namespace

int Register(void* base, size_t bytes, bool can_shrink) {
  const std::lock_guard<std::mutex> guard(mutex);
  if (can_shrink && !InstallHandler()) return -1;
  int slot = used.load(std::memory_order_relaxed);
  if (!freeSlots.empty()) {
    slot = freeSlots.back();
    freeSlots.pop_back();
  } else if (slot == kMaxMappings) {
    return -1;
  } else {
    used.store(slot + 1, std::memory_order_release);
  }
  __atomic_store_n(&faults[slot], 0, __ATOMIC_RELEASE);
  table[slot].bytes.store(bytes, std::memory_order_relaxed);
  table[slot].base.store(reinterpret_cast<uintptr_t>(base), std::memory_order_release);
  return slot;
}

void Unregister(int slot) {
  const std::lock_guard<std::mutex> guard(mutex);
  table[slot].base.store(0, std::memory_order_release);
  freeSlots.push_back(slot);
}

int32_t* Faults() { return table == nullptr ? nullptr : faults; }

}  // namespace fault_guard
}  // namespace chorale
