#pragma once

#include <semaphore.h>

#include <cstddef>
#include <cstdint>

#include "shared_memory.h"

namespace chorale {

/**
 * A process-shared POSIX semaphore in the layout of the other process's C library: the value in the low half of the first 64 bits, the
 * number of waiters in the high half. The other process can overwrite it at any time, and the C library aborts on a corrupt semaphore.
 * So only `sem_init` is called here, and stray writes harm only the writer.
 */
struct Semaphore {
  std::shared_ptr<SharedMapping> mapping;
  uint64_t* at = nullptr;

  explicit operator bool() const { return at != nullptr; }
  /** Initializes the semaphore to 0 in the C library's format. */
  void Init() const;
  /** Adds `times` units, saturating, and wakes as many waiters. */
  void Post(uint32_t times) const;
  /** Takes a unit, if there is one. */
  bool TryWait() const;
  /** Waits up to a second for a wake-up, then takes a unit if there is one. */
  bool Wait() const;
  /** Interrupts the current or next `Wait` of another thread in this process. */
  void Interrupt() const;
  /** The number of units; 0 if the value is corrupt. */
  int Value() const;
};

/** The semaphore at `offset` of a mapping. Throws if the offset is invalid or the mapping is closed. */
Semaphore SemaphoreAt(const std::shared_ptr<SharedMapping>& mapping, Napi::Value offset);

}  // namespace chorale
