#pragma once

#include <sys/types.h>

#include <string>

#include "verbs_abi.h"

namespace chorale {

/** The functions of libibverbs.so.1. It is loaded on first use, because most machines neither have nor need it. */
class VerbsLibrary {
 public:
  /** One instance per process. Returns null, with installation advice in `error`, if no usable library exists. */
  static const VerbsLibrary* Find(std::string* error);

  verbs::Device** (*getDevices)(int* count);
  void (*freeDevices)(verbs::Device** list);
  const char* (*nameOf)(verbs::Device*);
  verbs::Context* (*open)(verbs::Device*);
  int (*close)(verbs::Context*);
  int (*queryDevice)(verbs::Context*, verbs::DeviceAttributes*);
  /** Fills the older, shorter structure: zero it first. */
  int (*queryPort)(verbs::Context*, uint8_t port, verbs::PortAttributes*);
  ssize_t (*queryGids)(verbs::Context*, verbs::GidEntry*, size_t limit, uint32_t flags, size_t entryBytes);
  int (*getAsyncEvent)(verbs::Context*, verbs::AsyncEvent*);
  void (*acknowledgeAsyncEvent)(verbs::AsyncEvent*);

  verbs::ProtectionDomain* (*makeDomain)(verbs::Context*);
  int (*freeDomain)(verbs::ProtectionDomain*);
  verbs::MemoryRegion* (*registerMemory)(verbs::ProtectionDomain*, void* address, size_t bytes, int access);
  int (*forgetMemory)(verbs::MemoryRegion*);

  verbs::CompletionChannel* (*makeChannel)(verbs::Context*);
  int (*freeChannel)(verbs::CompletionChannel*);
  verbs::CompletionQueue* (*makeQueue)(verbs::Context*, int entries, void* user, verbs::CompletionChannel*, int vector);
  int (*freeQueue)(verbs::CompletionQueue*);
  int (*getQueueEvent)(verbs::CompletionChannel*, verbs::CompletionQueue**, void** user);
  void (*acknowledgeQueueEvents)(verbs::CompletionQueue*, unsigned count);

  verbs::QueuePair* (*makeQueuePair)(verbs::ProtectionDomain*, verbs::QueuePairOptions*);
  int (*changeQueuePair)(verbs::QueuePair*, verbs::QueuePairAttributes*, int mask);
  int (*freeQueuePair)(verbs::QueuePair*);
  /** On Ethernet this blocks on neighbour resolution for up to seconds: never call it on the event loop's thread. */
  verbs::AddressHandle* (*makeAddress)(verbs::ProtectionDomain*, verbs::AddressAttributes*);
  int (*freeAddress)(verbs::AddressHandle*);

 private:
  bool Load(std::string* error);
};

}  // namespace chorale
