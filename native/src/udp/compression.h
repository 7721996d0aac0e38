#pragma once

#include <napi.h>

namespace chorale {

/** `compress` and `decompress` of core/platform/native.ts, with the libraries that Kronosnet uses: each is loaded when it is needed. */
void DefineCompression(Napi::Env env, Napi::Object exports);

}  // namespace chorale
