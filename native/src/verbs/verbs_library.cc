#include "verbs_library.h"

#include <mutex>
#include <optional>

namespace chorale {

const VerbsLibrary* VerbsLibrary::Find(std::string* error) {
  static std::mutex mutex;
  static std::optional<VerbsLibrary> loaded;
  const std::lock_guard<std::mutex> guard(mutex);
  if (loaded) return &*loaded;
  // A missing library may have been installed since the last attempt.
  void* found = dlopen("libibverbs.so.1", RTLD_NOW | RTLD_LOCAL);
  if (found == nullptr) {
    const char* why = dlerror();
    *error = std::string("There is no libibverbs.so.1 here (") + (why == nullptr ? "unknown" : why) +
             "): install libibverbs1 and ibverbs-providers (Debian, Ubuntu), or libibverbs (Fedora, RHEL, SUSE).";
    return nullptr;
  }
  VerbsLibrary library{{found}};
  if (library.missing != nullptr) {
    *error = std::string("The libibverbs.so.1 here is too old (undefined symbol: ") + library.missing + "): install rdma-core 32 or newer.";
    dlclose(found);
    return nullptr;
  }
  // Before Linux 5.12 a fork would detach the process from the memory that the card writes to.
  if (int (*prepareForFork)() = library.Take("ibv_fork_init")) prepareForFork();
  return &loaded.emplace(library);
}

}  // namespace chorale
