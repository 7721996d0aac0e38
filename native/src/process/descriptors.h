#pragma once

#include <napi.h>

namespace chorale {

/** System calls on files and sockets that Node.js lacks. */
void DefineDescriptors(Napi::Env env, Napi::Object exports);

}  // namespace chorale
