#include <fcntl.h>
#include <time.h>
#include <unistd.h>
#include <uv.h>

#include <cstdlib>
#include <cstring>

#include "../binding.h"

namespace chorale {

namespace {

/** A signal ends the sleep early, which harms no caller. */
void Sleep(Napi::Env env, double ms) {
  if (!(ms >= 0 && ms < 1000)) throw Napi::RangeError::New(env, "sleep(ms) takes less than 1000 milliseconds.");
  const timespec time = {0, static_cast<long>(ms * 1e6)};
  nanosleep(&time, nullptr);
}

/** Whether there are as many runnable threads, including this one, as CPUs that this process may run on. False without /proc. */
bool AreAllBusy() {
  static const int load = open("/proc/loadavg", O_RDONLY | O_CLOEXEC);
  // The daemon's clients are usually confined to the same CPUs.
  static const long cpus = uv_available_parallelism();
  char text[64] = {};
  if (pread(load, text, sizeof text - 1, 0) <= 0) return false;
  // The 3 of "0.52 0.58 0.59 3/467 1234".
  const char* slash = std::strchr(text, '/');
  const auto* space = slash == nullptr ? nullptr : static_cast<const char*>(memrchr(text, ' ', slash - text));
  return space != nullptr && std::strtol(space, nullptr, 10) >= cpus;
}

}  // namespace

static const Exports kCpusExports([](Napi::Object exports) {
  Export<AreAllBusy>(exports, "areAllCpusBusy");
  Export<Sleep>(exports, "sleep");
});

}  // namespace chorale
