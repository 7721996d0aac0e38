#include "binding.h"
#include "udp/arena.h"
#include "ipc/direct_channel.h"
#include "ipc/ipc_poller.h"
#include "udp/lease_socket.h"
#include "process/cpus.h"
#include "crypto/keys.h"
#include "ipc/shared_memory.h"
#include "udp/udp.h"
#include "verbs/verbs_device_object.h"
#include "verbs/verbs_endpoints.h"

namespace {

Napi::Object Init(Napi::Env env, Napi::Object exports) {
  chorale::DefineAlarm(exports);
  chorale::DefineFileWriter(exports);
  chorale::ArenaObject::Define(env, exports);
  chorale::UdpEndpoints::Define(env, exports);
  chorale::CryptorObject::Define(env, exports);
  chorale::SharedMemory::Define(env, exports);
  chorale::IpcPoller::Define(env, exports);
  chorale::DefineChunkLists(exports);
  chorale::DefineProcess(exports);
  chorale::DefineMemory(exports);
  chorale::DefineMemoryHolder(exports);
  chorale::DefineCpus(exports);
  chorale::DefineDescriptors(exports);
  chorale::DefineCompression(exports);
  chorale::Export(exports, "openLeaseSocket", chorale::OpenLeaseSocket);
  chorale::DefineSocketCalls(exports);
  chorale::DirectChannel::Define(env, exports);
  chorale::VerbsDeviceObject::Define(env, exports);
  chorale::VerbsEndpoints::Define(env, exports);
  return exports;
}

}  // namespace

NODE_API_MODULE(chorale, Init)
