#pragma once

#include <napi.h>

namespace chorale {

/** Calls `function(argument)` from the event loop. An exception becomes an uncaught exception of Node.js. */
void CallBack(Napi::Env env, Napi::Object self, const Napi::FunctionReference& function, int32_t argument);

}  // namespace chorale
