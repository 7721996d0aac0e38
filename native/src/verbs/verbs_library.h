#pragma once

#include <sys/types.h>

#include <string>

#include "verbs_abi.h"

namespace chorale {

/** The functions of libibverbs.so.1, which is loaded when it is first asked for: most machines have none, and need none. */
class VerbsLibrary {
 public:
  /** The same for the whole process. Null, with `error` saying what to install, if there is none that can be used. */
  static const VerbsLibrary* Find(std::string* error);

  verbs::Device** (*getDevices)(int* count);
  void (*freeDevices)(verbs::Device** list);
  const char* (*nameOf)(verbs::Device*);
  verbs::Context* (*open)(verbs::Device*);
  int (*close)(verbs::Context*);
  int (*queryDevice)(verbs::Context*, verbs::DeviceAttributes*);
  /** Fills the older, shorter structure: zero it first. */
  int (*queryPort)(verbs::Context*, uint8_t port, verbs::PortAttributes*);
  ssize_t (*queryGids)(verbs::Context*, verbs::GidEntry*, size_t most, uint32_t flags, size_t entryBytes);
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
  verbs::SharedReceiveQueue* (*makeSharedQueue)(verbs::ProtectionDomain*, verbs::SharedReceiveQueueOptions*);
  int (*freeSharedQueue)(verbs::SharedReceiveQueue*);
  /** Waits for the neighbour's answer on Ethernet, up to seconds: never on the event loop's thread. */
  verbs::AddressHandle* (*makeAddress)(verbs::ProtectionDomain*, verbs::AddressAttributes*);
  int (*freeAddress)(verbs::AddressHandle*);
  const char* (*textOfStatus)(int status);

 private:
  bool Load(std::string* error);
};

}  // namespace chorale
