#include <napi.h>

#include "alarm.h"
#include "arena.h"
#include "compression.h"
#include "direct_channel.h"
#include "interface_of.h"
#include "ipc_poller.h"
#include "lease_socket.h"
#include "process.h"
#include "sealer.h"
#include "shared_memory.h"
#include "udp.h"
#include "verbs_device_object.h"
#include "verbs_endpoints.h"

namespace {

Napi::Object Init(Napi::Env env, Napi::Object exports) {
  chorale::Alarm::Define(env, exports);
  chorale::ArenaObject::Define(env, exports);
  chorale::UdpEndpoints::Define(env, exports);
  chorale::SealerObject::Define(env, exports);
  chorale::SharedMemory::Define(env, exports);
  chorale::IpcPoller::Define(env, exports);
  exports.Set("interfaceOf", Napi::Function::New(env, chorale::InterfaceOf, "interfaceOf"));
  chorale::DefineProcess(env, exports);
  chorale::DefineCompression(env, exports);
  exports.Set("openLeaseSocket", Napi::Function::New(env, chorale::OpenLeaseSocket, "openLeaseSocket"));
  chorale::DirectChannel::Define(env, exports);
  chorale::VerbsDeviceObject::Define(env, exports);
  chorale::VerbsEndpoints::Define(env, exports);
  return exports;
}

}  // namespace

NODE_API_MODULE(chorale, Init)
