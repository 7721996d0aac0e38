#pragma once

#include <napi.h>

namespace chorale {

/** Node.js cannot set the type of service of a TCP socket. core/platform/native.ts describes the two functions that do. */
void DefineTcpSockets(Napi::Env env, Napi::Object exports);

}  // namespace chorale
