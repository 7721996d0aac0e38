#include "verbs_library.h"

#include <dlfcn.h>

#include <mutex>

namespace chorale {

namespace {

constexpr char kLibrary[] = "libibverbs.so.1";

template <typename Function>
bool Take(void* library, const char* name, Function* function) {
  *function = reinterpret_cast<Function>(dlsym(library, name));
  return *function != nullptr;
}

}  // namespace

const VerbsLibrary* VerbsLibrary::Find(std::string* error) {
  static std::mutex mutex;
  static VerbsLibrary library;
  static bool isLoaded = false;
  const std::lock_guard<std::mutex> guard(mutex);
  // A missing library may have been installed since the last attempt.
  if (!isLoaded) isLoaded = library.Load(error);
  return isLoaded ? &library : nullptr;
}

bool VerbsLibrary::Load(std::string* error) {
  void* found = dlopen(kLibrary, RTLD_NOW | RTLD_LOCAL);
  if (found == nullptr) {
    const char* why = dlerror();
    *error = std::string("There is no ") + kLibrary + " here (" + (why == nullptr ? "unknown" : why) +
             "): install libibverbs1 and ibverbs-providers (Debian, Ubuntu), or libibverbs (Fedora, RHEL, SUSE).";
    return false;
  }
  const bool isWhole =
      Take(found, "ibv_get_device_list", &getDevices) && Take(found, "ibv_free_device_list", &freeDevices) &&
      Take(found, "ibv_get_device_name", &nameOf) && Take(found, "ibv_open_device", &open) &&
      Take(found, "ibv_close_device", &close) && Take(found, "ibv_query_device", &queryDevice) &&
      Take(found, "ibv_query_port", &queryPort) && Take(found, "_ibv_query_gid_table", &queryGids) &&
      Take(found, "ibv_get_async_event", &getAsyncEvent) && Take(found, "ibv_ack_async_event", &acknowledgeAsyncEvent) &&
      Take(found, "ibv_alloc_pd", &makeDomain) && Take(found, "ibv_dealloc_pd", &freeDomain) &&
      Take(found, "ibv_reg_mr", &registerMemory) && Take(found, "ibv_dereg_mr", &forgetMemory) &&
      Take(found, "ibv_create_comp_channel", &makeChannel) && Take(found, "ibv_destroy_comp_channel", &freeChannel) &&
      Take(found, "ibv_create_cq", &makeQueue) && Take(found, "ibv_destroy_cq", &freeQueue) &&
      Take(found, "ibv_get_cq_event", &getQueueEvent) && Take(found, "ibv_ack_cq_events", &acknowledgeQueueEvents) &&
      Take(found, "ibv_create_qp", &makeQueuePair) && Take(found, "ibv_modify_qp", &changeQueuePair) &&
      Take(found, "ibv_destroy_qp", &freeQueuePair) && Take(found, "ibv_create_ah", &makeAddress) &&
      Take(found, "ibv_destroy_ah", &freeAddress);
  if (isWhole) {
    // Before Linux 5.12 a fork would detach the process from the memory that the card writes to.
    int (*prepareForFork)() = nullptr;
    if (Take(found, "ibv_fork_init", &prepareForFork)) prepareForFork();
    return true;
  }
  const char* why = dlerror();
  *error = std::string("The ") + kLibrary + " here is too old (" + (why == nullptr ? "unknown" : why) +
           "): install rdma-core 32 or newer.";
  dlclose(found);
  return false;
}

}  // namespace chorale
