#pragma once

#include <napi.h>

namespace chorale {

/** `expandEvents` and `mergeRequests` of core/platform/native-ipc.ts: conversions between lists and the chunks of a libqb ring buffer. */
void DefineChunkLists(Napi::Env env, Napi::Object exports);

}  // namespace chorale
