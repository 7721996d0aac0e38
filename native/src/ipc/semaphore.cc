#include "semaphore.h"

#include <linux/futex.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <climits>

namespace chorale {

namespace {

static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "the value is in the first four bytes");

constexpr uint32_t kMax = INT_MAX;
constexpr uint64_t kOneWaiter = uint64_t{1} << 32;

uint32_t ValueIn(uint64_t word) { return static_cast<uint32_t>(word); }
uint32_t WaitersIn(uint64_t word) { return static_cast<uint32_t>(word >> 32); }
/** A value that the C library never produces counts as 0. */
uint32_t UnitsIn(uint64_t word) { return ValueIn(word) > kMax ? 0 : ValueIn(word); }

/** A shared futex, because the waiters are in another process. Failures are harmless. */
void Futex(uint64_t* at, int operation, uint32_t value, const timespec* timeout) {
  syscall(SYS_futex, reinterpret_cast<uint32_t*>(at), operation, value, timeout, nullptr, 0);
}

}  // namespace

void Semaphore::Init() const { sem_init(reinterpret_cast<sem_t*>(at), 1, 0); }

void Semaphore::Post(uint32_t times) const {
  uint64_t word = __atomic_load_n(at, __ATOMIC_RELAXED);
  uint64_t next;
  do {
    // The highest bit is kept: C libraries other than glibc mark waiters with it.
    const uint32_t units = std::min(kMax - (ValueIn(word) & kMax), times);
    if (units == 0) return;
    next = word + units;
  } while (!__atomic_compare_exchange_n(at, &word, next, true, __ATOMIC_RELEASE, __ATOMIC_RELAXED));
  if (WaitersIn(word) > 0) Futex(at, FUTEX_WAKE, std::min(times, kMax), nullptr);
}

bool Semaphore::TryWait() const {
  uint64_t word = __atomic_load_n(at, __ATOMIC_RELAXED);
  do {
    if (UnitsIn(word) == 0) return false;
  } while (!__atomic_compare_exchange_n(at, &word, word - 1, true, __ATOMIC_ACQUIRE, __ATOMIC_RELAXED));
  return true;
}

bool Semaphore::Wait() const {
  if (TryWait()) return true;
  const uint64_t word = __atomic_fetch_add(at, kOneWaiter, __ATOMIC_RELAXED);
  const timespec slice = {1, 0};
  if (UnitsIn(word) == 0) Futex(at, FUTEX_WAIT, ValueIn(word), &slice);
  __atomic_fetch_sub(at, kOneWaiter, __ATOMIC_RELAXED);
  return TryWait();
}

void Semaphore::Interrupt() const {
  // Changing the value keeps a thread that is about to wait from sleeping.
  __atomic_fetch_add(at, 1, __ATOMIC_RELEASE);
  Futex(at, FUTEX_WAKE, kMax, nullptr);
}

int Semaphore::Value() const { return static_cast<int>(UnitsIn(__atomic_load_n(at, __ATOMIC_RELAXED))); }

Semaphore SemaphoreAt(const std::shared_ptr<SharedMapping>& mapping, Napi::Value offset) {
  if (!mapping) throw Napi::Error::New(offset.Env(), "The SharedMemory is closed.");
  const int64_t at = offset.IsNumber() ? offset.As<Napi::Number>().Int64Value() : -1;
  if (at < 0 || at % static_cast<int64_t>(alignof(sem_t)) != 0 || static_cast<size_t>(at) + sizeof(sem_t) > mapping->mapped())
    throw Napi::RangeError::New(offset.Env(), "The semaphore offset is misaligned or out of range.");
  return {mapping, reinterpret_cast<uint64_t*>(mapping->data() + at)};
}

}  // namespace chorale
