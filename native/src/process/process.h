#pragma once

#include <napi.h>

namespace chorale {

/** Process control for the daemon: scheduling, locked memory, readiness notification and the pid file lock. */
void DefineProcess(Napi::Env env, Napi::Object exports);

}  // namespace chorale
