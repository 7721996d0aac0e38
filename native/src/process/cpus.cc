#include "cpus.h"

#include <fcntl.h>
#include <time.h>
#include <unistd.h>
#include <uv.h>

#include <cstdlib>
#include <cstring>

#include "../binding.h"

namespace chorale {

namespace {

Napi::Value AreAllBusy(const Napi::CallbackInfo& info) { return Napi::Boolean::New(info.Env(), AreAllCpusBusy(false)); }

/** A signal ends the sleep early, which harms no caller. */
void Sleep(const Napi::CallbackInfo& info) {
  const double ms = info[0].ToNumber().DoubleValue();
  if (!(ms >= 0 && ms < 1000)) throw Napi::RangeError::New(info.Env(), "sleep(ms) takes less than 1000 milliseconds.");
  const timespec time = {0, static_cast<long>(ms * 1e6)};
  nanosleep(&time, nullptr);
}

}  // namespace

bool AreAllCpusBusy(bool unknown) {
  static const int load = open("/proc/loadavg", O_RDONLY | O_CLOEXEC);
  // The daemon's clients are usually confined to the same CPUs.
  static const long cpus = uv_available_parallelism();
  char text[64] = {};
  if (pread(load, text, sizeof text - 1, 0) <= 0) return unknown;
  // The 3 of "0.52 0.58 0.59 3/467 1234".
  const char* slash = std::strchr(text, '/');
  const auto* space = slash == nullptr ? nullptr : static_cast<const char*>(memrchr(text, ' ', slash - text));
  return space == nullptr ? unknown : std::strtol(space, nullptr, 10) >= cpus;
}

void DefineCpus(Napi::Object exports) {
  Export(exports, "areAllCpusBusy", AreAllBusy);
  Export(exports, "sleep", Sleep);
}

}  // namespace chorale
