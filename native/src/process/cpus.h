#pragma once

#include <napi.h>

namespace chorale {

/** Whether there are as many runnable threads, including this one, as CPUs that this process may run on. `unknown` without /proc. */
bool AreAllCpusBusy(bool unknown);

/** `areAllCpusBusy` and `sleep` of core/platform/native.ts. */
void DefineCpus(Napi::Object exports);

}  // namespace chorale
