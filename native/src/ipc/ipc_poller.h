#pragma once

#include <napi.h>
#include <uv.h>

#include <memory>
#include <vector>

#include "../udp/arena.h"
#include "../loop_handles.h"
#include "../owned_fd.h"
#include "ipc_socket.h"

namespace chorale {

/**
 * Unix sockets polled together. One wake-up is one call into JavaScript, `onReady(count)`, with `count` entries of the shared table
 * `ready`; one `ring(count)` posts the semaphores and sends the bytes that the shared table of wake-ups lists. Sockets are identified
 * by small numbers. core/platform/native-ipc.ts describes the interface.
 */
class IpcPoller : public Wrapped<IpcPoller> {
 public:
  static void Define(Napi::Object exports);
  explicit IpcPoller(const Napi::CallbackInfo& info);
  ~IpcPoller() override;
  void CloseAll();

 private:
  // Methods called from JavaScript (ipc_poller.cc).
  void Start(bool isBackground);
  void CloseFromScript();
  void Attach(int32_t number, Napi::Object options);
  void AwaitSemaphore(int32_t number);
  void CloseSocket(int32_t number);
  void Ring(uint32_t count);

  // Methods called from JavaScript (ipc_socket.cc). Expected failures are returned as negative errno values.
  int32_t Listen(const std::string& name, std::optional<int> backlog, std::optional<uint32_t> mode);
  int32_t Accept(int32_t listener);
  int32_t Connect(const std::string& name);
  int32_t BindDatagram(const std::string& name, std::optional<int> buffer);
  int ConnectDatagram(int32_t number, const std::string& name);
  int64_t Send(int32_t number, Napi::Uint8Array bytes);
  int64_t Receive(int32_t number, Napi::Uint8Array bytes);
  void PassCredentials(int32_t number, bool on);
  void PeerCredentials(int32_t number);
  int Descriptor(int32_t number);

  void Wake();
  int32_t Poll(IpcSocket* socket, uint32_t events);
  void DrainBytes(IpcSocket* socket);
  void SendWakeupBytes(IpcSocket* socket, uint32_t more);
  void RingOne(int32_t number, int32_t quiet, int32_t loud);

  IpcSocket* Find(int32_t number) const;
  IpcSocket& SocketAt(int32_t number) const;
  /** Takes the descriptor; its number, or -1 with errno set (and the descriptor closed). */
  int32_t Add(int fd, IpcSocketKind kind);
  /** Creates a socket, lets `prepare(fd)` bind or connect it, and adds it. `prepare` returns the name of a failed call, or null. Throws. */
  int32_t Open(IpcSocketKind kind, const std::string& name, const std::function<const char*(int)>& prepare);
  /** Sets the events to watch for. Current readiness is reported again. */
  void Watch(const IpcSocket& socket, bool writable);
  void Release(int32_t number);
  /** Switches the listening sockets to edge-triggered (true) or level-triggered (false). */
  void Starve(bool starved);
  void SetCredentials(const ucred& credentials, bool known);

  static constexpr int kMaxReady = 1024;
  static constexpr int kReadyFields = 2;
  static constexpr int kMaxWakeups = 4096;
  static constexpr int kWakeupFields = 3;
  static constexpr int32_t kMaxSockets = 1 << 20;

  Napi::FunctionReference onReady_;
  SharedArrays shared_;
  std::vector<std::unique_ptr<IpcSocket>> sockets_;
  std::vector<int32_t> free_;
  /** Sockets closed since the last wake-up, whose table may still contain their numbers. */
  std::vector<int32_t> closed_;
  std::unique_ptr<LoopHandles> handles_;
  OwnedFd epollFd_;
  /** Threads that waited for a semaphore wake the loop through it. */
  OwnedFd wakeFd_;
  /** Closed briefly when descriptors run out, so that a client can be rejected instead of left waiting. */
  OwnedFd spareFd_;
  /** Not even the spare descriptor is left, so listening sockets report each new client only once. */
  bool starved_ = false;
  bool ended_ = false;

  // Views of `shared_`.
  int32_t* ready_ = nullptr;
  int32_t* wakeups_ = nullptr;
  int32_t* credentials_ = nullptr;
};

}  // namespace chorale
