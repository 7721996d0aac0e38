#include "memory_lock.h"

#include <link.h>
#include <sys/resource.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <fstream>
#include <string>
#include <vector>

#include "../errors.h"
#include "../ipc/mapping.h"

namespace chorale {

namespace {

struct Range {
  uintptr_t begin;
  uintptr_t end;
};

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

}  // namespace

void LockMemory(const Napi::CallbackInfo& info) {
  // Raising the limit needs root or CAP_SYS_RESOURCE; otherwise the existing limit applies.
  const rlimit unlimited{RLIM_INFINITY, RLIM_INFINITY};
  setrlimit(RLIMIT_MEMLOCK, &unlimited);
  std::vector<Range> ranges;
  dl_iterate_phdr(AddSegments, &ranges);
  AddHeapAndStack(&ranges);
  const bool isLocked =
      std::all_of(ranges.begin(), ranges.end(), [](const Range& range) { return LockPages(range.begin, range.end); }) && LockMappings();
  if (!isLocked) throw SystemError(info.Env(), errno, "mlock2", "(needs CAP_IPC_LOCK or a memlock limit above the program's size)");
}

}  // namespace chorale
