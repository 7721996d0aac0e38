#include <napi.h>

#include "process/alarm.h"
#include "udp/arena.h"
#include "udp/compression.h"
#include "ipc/chunk_lists.h"
#include "ipc/direct_channel.h"
#include "udp/echo_socket.h"
#include "disk/file_writer.h"
#include "udp/interface_of.h"
#include "ipc/ipc_poller.h"
#include "udp/lease_socket.h"
#include "udp/tcp_socket.h"
#include "process/cpus.h"
#include "process/descriptors.h"
#include "process/process.h"
#include "crypto/keys.h"
#include "ipc/shared_memory.h"
#include "udp/udp.h"
#include "verbs/verbs_device_object.h"
#include "verbs/verbs_endpoints.h"

namespace {

Napi::Object Init(Napi::Env env, Napi::Object exports) {
  chorale::Alarm::Define(env, exports);
  chorale::FileWriter::Define(env, exports);
  chorale::ArenaObject::Define(env, exports);
  chorale::UdpEndpoints::Define(env, exports);
  chorale::CryptorObject::Define(env, exports);
  chorale::SharedMemory::Define(env, exports);
  chorale::IpcPoller::Define(env, exports);
  chorale::DefineChunkLists(env, exports);
  exports.Set("interfaceOf", Napi::Function::New(env, chorale::InterfaceOf, "interfaceOf"));
  chorale::DefineProcess(env, exports);
  chorale::DefineCpus(env, exports);
  chorale::DefineDescriptors(env, exports);
  chorale::DefineCompression(env, exports);
  exports.Set("openLeaseSocket", Napi::Function::New(env, chorale::OpenLeaseSocket, "openLeaseSocket"));
  exports.Set("openEchoSocket", Napi::Function::New(env, chorale::OpenEchoSocket, "openEchoSocket"));
  chorale::DefineTcpSockets(env, exports);
  chorale::DirectChannel::Define(env, exports);
  chorale::VerbsDeviceObject::Define(env, exports);
  chorale::VerbsEndpoints::Define(env, exports);
  return exports;
}

}  // namespace

NODE_API_MODULE(chorale, Init)
