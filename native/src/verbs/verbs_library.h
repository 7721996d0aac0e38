#pragma once

#include <sys/types.h>

#include <string>

#include "../library.h"
#include "verbs_abi.h"

namespace chorale {

/** The functions of libibverbs.so.1. It is loaded on first use, because most machines neither have nor need it. */
struct VerbsLibrary : Library {
  /** One instance per process. Returns null, with installation advice in `error`, if no usable library exists. */
  static const VerbsLibrary* Find(std::string* error);

  verbs::Device** (*getDevices)(int* count) = Take("ibv_get_device_list");
  void (*freeDevices)(verbs::Device** list) = Take("ibv_free_device_list");
  const char* (*nameOf)(verbs::Device*) = Take("ibv_get_device_name");
  verbs::Context* (*open)(verbs::Device*) = Take("ibv_open_device");
  int (*close)(verbs::Context*) = Take("ibv_close_device");
  int (*queryDevice)(verbs::Context*, verbs::DeviceAttributes*) = Take("ibv_query_device");
  /** Fills the older, shorter structure: zero it first. */
  int (*queryPort)(verbs::Context*, uint8_t port, verbs::PortAttributes*) = Take("ibv_query_port");
  ssize_t (*queryGids)(verbs::Context*, verbs::GidEntry*, size_t limit, uint32_t flags, size_t entryBytes) = Take("_ibv_query_gid_table");
  /** The key is in network byte order. */
  int (*queryPkey)(verbs::Context*, uint8_t port, int index, uint16_t* key) = Take("ibv_query_pkey");
  const char* (*sysfsPath)() = Take("ibv_get_sysfs_path");
  int (*getAsyncEvent)(verbs::Context*, verbs::AsyncEvent*) = Take("ibv_get_async_event");
  void (*acknowledgeAsyncEvent)(verbs::AsyncEvent*) = Take("ibv_ack_async_event");

  verbs::ProtectionDomain* (*makeDomain)(verbs::Context*) = Take("ibv_alloc_pd");
  int (*freeDomain)(verbs::ProtectionDomain*) = Take("ibv_dealloc_pd");
  verbs::MemoryRegion* (*registerMemory)(verbs::ProtectionDomain*, void* address, size_t bytes, int access) = Take("ibv_reg_mr");
  int (*forgetMemory)(verbs::MemoryRegion*) = Take("ibv_dereg_mr");

  verbs::CompletionChannel* (*makeChannel)(verbs::Context*) = Take("ibv_create_comp_channel");
  int (*freeChannel)(verbs::CompletionChannel*) = Take("ibv_destroy_comp_channel");
  verbs::CompletionQueue* (*makeQueue)(verbs::Context*, int entries, void* user, verbs::CompletionChannel*, int vector) =
      Take("ibv_create_cq");
  int (*freeQueue)(verbs::CompletionQueue*) = Take("ibv_destroy_cq");
  int (*getQueueEvent)(verbs::CompletionChannel*, verbs::CompletionQueue**, void** user) = Take("ibv_get_cq_event");
  void (*acknowledgeQueueEvents)(verbs::CompletionQueue*, unsigned count) = Take("ibv_ack_cq_events");

  verbs::QueuePair* (*makeQueuePair)(verbs::ProtectionDomain*, verbs::QueuePairOptions*) = Take("ibv_create_qp");
  int (*changeQueuePair)(verbs::QueuePair*, verbs::QueuePairAttributes*, int mask) = Take("ibv_modify_qp");
  int (*freeQueuePair)(verbs::QueuePair*) = Take("ibv_destroy_qp");
  /** On Ethernet this blocks on neighbour resolution for up to seconds: never call it on the event loop's thread. */
  verbs::AddressHandle* (*makeAddress)(verbs::ProtectionDomain*, verbs::AddressAttributes*) = Take("ibv_create_ah");
  int (*freeAddress)(verbs::AddressHandle*) = Take("ibv_destroy_ah");
};

}  // namespace chorale
