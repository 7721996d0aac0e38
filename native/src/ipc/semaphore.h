#pragma once

#include <semaphore.h>

#include <cstddef>
#include <cstdint>

#include "shared_memory.h"

namespace chorale {

/**
 * A process-shared POSIX semaphore in shared memory, as the C library of the other process lays it out: the value in the low
 * half of its first 64 bits, the number of waiters in the high half. The other process can write anything there at any
 * time. The C library ends a process that calls it with an object that makes no sense, so nothing of it but `sem_init` is
 * called here: stray writes cost their writer alone.
 */
struct Semaphore {
  std::shared_ptr<SharedMapping> mapping;
  uint64_t* at = nullptr;

  explicit operator bool() const { return at != nullptr; }
  /** Sets it to 0, for the C library of whoever uses it next. */
  void Init() const;
  /** Adds `times` units and wakes as many waiters. One that is full stays so. */
  void Post(uint32_t times) const;
  /** Takes a unit, if there is one. */
  bool TryWait() const;
  /** Waits until something happens to it, a second at most, then takes a unit if there is one. */
  bool Wait() const;
  /** Ends a `Wait` in another thread of this process, or the next one. */
  void Disturb() const;
  /** Units there are: 0 if the value makes no sense. */
  int Value() const;
};

/** The semaphore `offset` bytes from the start of a mapping; throws if there can be none, or the mapping is closed. */
Semaphore SemaphoreAt(const std::shared_ptr<SharedMapping>& mapping, Napi::Value offset);

}  // namespace chorale
