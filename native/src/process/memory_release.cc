#include "memory_release.h"

#include <link.h>
#include <sys/mman.h>
#include <unistd.h>

#ifdef __GLIBC__
#include <malloc.h>
#endif

#include <cinttypes>
#include <cstdint>
#include <cstdio>
#include <fstream>
#include <string>
#include <vector>

namespace chorale {

namespace {

#ifdef __GLIBC__
/** Above the longest message, so that a buffer for one can reuse free memory. */
constexpr int kMmapThresholdBytes = 2 << 20;
/** The free memory that each thread's arena may keep at its end. */
constexpr int kTrimThresholdBytes = 256 << 10;
#endif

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

}  // namespace

void ReleaseMemory(const Napi::CallbackInfo&) {
  std::vector<Range> files = ReadOnlyFiles();
  dl_iterate_phdr(ReleaseSegments, &files);
#ifdef __GLIBC__
  // glibc raises both to fit the largest block freed so far. After the code cache, each thread would keep up to 10 MB.
  mallopt(M_MMAP_THRESHOLD, kMmapThresholdBytes);
  mallopt(M_TRIM_THRESHOLD, kTrimThresholdBytes);
  malloc_trim(0);
#endif
}

}  // namespace chorale
