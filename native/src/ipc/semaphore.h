#pragma once

#include <linux/futex.h>
#include <semaphore.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <climits>

#include "shared_memory.h"

namespace chorale {

/**
 * A process-shared POSIX semaphore in the layout of the other process's C library: the value in the low half of the first 64 bits, the
 * number of waiters in the high half. The other process can overwrite it at any time, and the C library aborts on a corrupt semaphore.
 * So only `sem_init` is called here, and stray writes harm only the writer.
 */
class Semaphore {
 public:
  Semaphore() = default;

  /** The semaphore at `offset` of a mapping. Throws if the offset is invalid or the mapping is closed. */
  Semaphore(std::shared_ptr<SharedMapping> mapping, Napi::Value offset) : mapping_(std::move(mapping)) {
    if (!mapping_) throw Napi::Error::New(offset.Env(), "The SharedMemory is closed.");
    const int64_t at = offset.IsNumber() ? offset.As<Napi::Number>().Int64Value() : -1;
    if (at < 0 || at % static_cast<int64_t>(alignof(sem_t)) != 0 || static_cast<size_t>(at) + sizeof(sem_t) > mapping_->bytes())
      throw Napi::RangeError::New(offset.Env(), "The semaphore offset is misaligned or out of range.");
    at_ = reinterpret_cast<uint64_t*>(mapping_->data() + at);
  }

  explicit operator bool() const { return at_ != nullptr; }

  /** Initializes the semaphore to 0 in the C library's format. */
  void Init() const { sem_init(reinterpret_cast<sem_t*>(at_), 1, 0); }

  /** Adds `times` units, saturating, and wakes as many waiters. */
  void Post(uint32_t times) const {
    uint64_t word = __atomic_load_n(at_, __ATOMIC_RELAXED);
    uint32_t units;
    do {
      // The highest bit is kept: C libraries other than glibc mark waiters with it.
      units = std::min(kMax - (ValueIn(word) & kMax), times);
      if (units == 0) return;
    } while (!__atomic_compare_exchange_n(at_, &word, word + units, true, __ATOMIC_RELEASE, __ATOMIC_RELAXED));
    if (word >= kOneWaiter) Futex(FUTEX_WAKE, std::min(times, kMax), nullptr);
  }

  /** Takes a unit, if there is one. */
  bool TryWait() const {
    uint64_t word = __atomic_load_n(at_, __ATOMIC_RELAXED);
    do {
      if (UnitsIn(word) == 0) return false;
    } while (!__atomic_compare_exchange_n(at_, &word, word - 1, true, __ATOMIC_ACQUIRE, __ATOMIC_RELAXED));
    return true;
  }

  /** Waits up to a second for a wake-up, then takes a unit if there is one. */
  bool Wait() const {
    if (TryWait()) return true;
    const uint64_t word = __atomic_fetch_add(at_, kOneWaiter, __ATOMIC_RELAXED);
    const timespec slice = {1, 0};
    if (UnitsIn(word) == 0) Futex(FUTEX_WAIT, ValueIn(word), &slice);
    __atomic_fetch_sub(at_, kOneWaiter, __ATOMIC_RELAXED);
    return TryWait();
  }

  /** Interrupts the current or next `Wait` of another thread in this process. */
  void Interrupt() const {
    // Changing the value keeps a thread that is about to wait from sleeping.
    __atomic_fetch_add(at_, 1, __ATOMIC_RELEASE);
    Futex(FUTEX_WAKE, kMax, nullptr);
  }

  /** The number of units; 0 if the value is corrupt. */
  int Value() const { return static_cast<int>(UnitsIn(__atomic_load_n(at_, __ATOMIC_RELAXED))); }

 private:
  static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "the value is in the first four bytes");
  static constexpr uint32_t kMax = INT_MAX;
  static constexpr uint64_t kOneWaiter = uint64_t{1} << 32;

  static uint32_t ValueIn(uint64_t word) { return static_cast<uint32_t>(word); }
  /** A value that the C library never produces counts as 0. */
  static uint32_t UnitsIn(uint64_t word) { return ValueIn(word) > kMax ? 0 : ValueIn(word); }
  /** A shared futex, because the waiters are in another process. Failures are harmless. */
  void Futex(int operation, uint32_t value, const timespec* timeout) const {
    syscall(SYS_futex, at_, operation, value, timeout, nullptr, 0);
  }

  std::shared_ptr<SharedMapping> mapping_;
  uint64_t* at_ = nullptr;
};

}  // namespace chorale
