#include <link.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#ifdef __GLIBC__
#include <malloc.h>
#endif

#include <algorithm>
#include <cerrno>
#include <cinttypes>
#include <cstdint>
#include <cstdio>
#include <fstream>
#include <string>
#include <vector>

#include "../binding.h"
#include "memory.h"
#include "priority_guard.h"
#include "../ipc/mapping.h"

namespace chorale {

namespace {

#ifdef __GLIBC__
/** Above the longest message, so that a buffer for one can reuse free memory. */
constexpr int kMmapThresholdBytes = 2 << 20;
/** The free memory that each thread's arena may keep at its end. */
constexpr int kTrimThresholdBytes = 256 << 10;
/** The same under load: the highest values that glibc would choose by itself. */
constexpr int kBusyMmapThresholdBytes = 32 << 20;
constexpr int kBusyTrimThresholdBytes = 64 << 20;
#endif

void SetThresholds([[maybe_unused]] bool isBusy) {
#ifdef __GLIBC__
  mallopt(M_MMAP_THRESHOLD, isBusy ? kBusyMmapThresholdBytes : kMmapThresholdBytes);
  mallopt(M_TRIM_THRESHOLD, isBusy ? kBusyTrimThresholdBytes : kTrimThresholdBytes);
#endif
}

struct Range {
  uintptr_t begin;
  uintptr_t end;
};

/** The read-only file mappings, in address order. */
std::vector<Range> ReadOnlyFiles() {
  std::vector<Range> ranges;
  std::ifstream maps("/proc/self/maps");
  for (std::string line; std::getline(maps, line);) {
    Range range{};
    char write = 'w';
    uint64_t inode = 0;
    const int found =
        std::sscanf(line.c_str(), "%" SCNxPTR "-%" SCNxPTR " r%c%*2c %*s %*s %" SCNu64, &range.begin, &range.end, &write, &inode);
    if (found == 4 && write == '-' && inode != 0) ranges.push_back(range);
  }
  return ranges;
}

bool Cover(const std::vector<Range>& ranges, uintptr_t begin, uintptr_t end) {
  for (const Range& range : ranges)
    if (range.begin <= begin && begin < range.end) begin = range.end;
  return begin >= end;
}

int ReleaseSegments(dl_phdr_info* object, size_t, void* files) {
  const uintptr_t page = static_cast<uintptr_t>(sysconf(_SC_PAGESIZE));
  for (int i = 0; i < object->dlpi_phnum; i++) {
    const auto& segment = object->dlpi_phdr[i];
    // Relocated data is in writable segments, even if it is made read-only later.
    if (segment.p_type != PT_LOAD || (segment.p_flags & PF_W) != 0) continue;
    const uintptr_t start = object->dlpi_addr + segment.p_vaddr;
    const uintptr_t begin = (start + page - 1) / page * page;
    const uintptr_t end = (start + segment.p_memsz) / page * page;
    // Node.js can copy its code to anonymous memory (--use-largepages), where discarding would lose it.
    if (begin < end && Cover(*static_cast<std::vector<Range>*>(files), begin, end))
      madvise(reinterpret_cast<void*>(begin), end - begin, MADV_DONTNEED);
  }
  return 0;
}

/**
 * `releaseMemory()`: returns free C heap memory and the program's file-backed pages to the system. Pages that are used again are
 * faulted back in. Call it before `lockMemory()`, which would pin them. From then on, the C heap returns free memory promptly.
 */
void ReleaseMemory() {
  std::vector<Range> files = ReadOnlyFiles();
  dl_iterate_phdr(ReleaseSegments, &files);
  // glibc raises them to fit the largest block freed so far. After the code cache, each thread would keep up to 10 MB.
  SetThresholds(false);
#ifdef __GLIBC__
  malloc_trim(0);
#endif
}

/** `trimHeap()`: returns the free pages inside the C heap to the system. That takes long for gigabytes, so a new thread does it. */
void TrimHeap() {
#ifdef __GLIBC__
  const auto trim = [](void*) -> void* {
    malloc_trim(0);
    return nullptr;
  };
  pthread_t thread;
  if (pthread_create(&thread, nullptr, trim, nullptr) != 0) return;
  // It holds the allocator's locks.
  SharePriorityWith(thread);
  pthread_detach(thread);
#endif
}

int AddSegments(dl_phdr_info* object, size_t, void* ranges) {
  for (int i = 0; i < object->dlpi_phnum; i++) {
    const auto& segment = object->dlpi_phdr[i];
    if (segment.p_type != PT_LOAD) continue;
    const uintptr_t begin = object->dlpi_addr + segment.p_vaddr;
    static_cast<std::vector<Range>*>(ranges)->push_back({begin, begin + segment.p_memsz});
  }
  return 0;
}

void AddHeapAndStack(std::vector<Range>* ranges) {
  std::ifstream maps("/proc/self/maps");
  for (std::string line; std::getline(maps, line);) {
    if (line.find("[heap]") == std::string::npos && line.find("[stack]") == std::string::npos) continue;
    const size_t dash = line.find('-');
    ranges->push_back({std::stoull(line.substr(0, dash), nullptr, 16), std::stoull(line.substr(dash + 1), nullptr, 16)});
  }
}

/**
 * `lockMemory()`: keeps the program and its libraries, the C heap, the stack and all frame memory in RAM once touched, so that the
 * engine never waits for paging. The JavaScript heap is excluded: V8 frees pages with madvise(MADV_DONTNEED), which fails on locked
 * pages, and then aborts. This also rules out mlockall().
 */
void LockMemory(Napi::Env env) {
  // Raising the limit needs root or CAP_SYS_RESOURCE; otherwise the existing limit applies.
  const rlimit unlimited{RLIM_INFINITY, RLIM_INFINITY};
  setrlimit(RLIMIT_MEMLOCK, &unlimited);
  std::vector<Range> ranges;
  dl_iterate_phdr(AddSegments, &ranges);
  AddHeapAndStack(&ranges);
  const bool isLocked =
      std::all_of(ranges.begin(), ranges.end(), [](const Range& range) { return LockPages(range.begin, range.end); }) && LockMappings();
  if (!isLocked) throw SystemError(env, errno, "mlock2", "(needs CAP_IPC_LOCK or a memlock limit above the program's size)");
}

}  // namespace

void KeepFreeMemory() { SetThresholds(true); }

void ReturnFreeMemory() {
  SetThresholds(false);
  TrimHeap();
}

static const Exports kMemoryExports([](Napi::Object exports) {
  Export<ReleaseMemory>(exports, "releaseMemory");
  Export<TrimHeap>(exports, "trimHeap");
  Export<LockMemory>(exports, "lockMemory");
});

}  // namespace chorale
