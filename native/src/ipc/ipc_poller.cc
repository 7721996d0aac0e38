#include "ipc_poller.h"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "../binding.h"

namespace chorale {

namespace {

/** Marks the eventfd of the waiter threads, in place of a socket number. */
constexpr int32_t kWakeMark = -1;
/** Bytes discarded per read, and reads per socket and wake-up. */
constexpr size_t kDrainBytes = 16 * 1024;
constexpr int kDrainReads = 4;
constexpr uint32_t kAlways = EPOLLIN | EPOLLRDHUP | EPOLLET;

bool SetEvents(int epoll, int operation, int fd, int32_t number, uint32_t events) {
  epoll_event event = {};
  event.events = events;
  event.data.u64 = static_cast<uint32_t>(number);
  return epoll_ctl(epoll, operation, fd, &event) == 0;
}

}  // namespace

void IpcPoller::Define(Napi::Object exports) {
  ExportClass(exports, "IpcPoller", {
    Method<&IpcPoller::Start>("start"),
    Method<&IpcPoller::CloseFromScript>("close"),
    Method<&IpcPoller::Listen>("listen"),
    Method<&IpcPoller::Accept>("accept"),
    Method<&IpcPoller::Connect>("connect"),
    Method<&IpcPoller::BindDatagram>("bindDatagram"),
    Method<&IpcPoller::ConnectDatagram>("connectDatagram"),
    Method<&IpcPoller::Send>("send"),
    Method<&IpcPoller::Receive>("receive"),
    Method<&IpcPoller::PassCredentials>("passCredentials"),
    Method<&IpcPoller::PeerCredentials>("peerCredentials"),
    Method<&IpcPoller::Descriptor>("descriptor"),
    Method<&IpcPoller::Attach>("attach"),
    Method<&IpcPoller::AwaitSemaphore>("awaitSemaphore"),
    Method<&IpcPoller::CloseSocket>("closeSocket"),
    Method<&IpcPoller::Ring>("ring"),
  });
}

static const Exports kIpcPollerExports(IpcPoller::Define);

IpcPoller::IpcPoller(const Napi::CallbackInfo& info) : Wrapped(info) {
  Napi::Env env = info.Env();
  onReady_ = Napi::Persistent(Argument<Napi::Function>(info[0]));
  epollFd_.Reset(epoll_create1(EPOLL_CLOEXEC));
  wakeFd_.Reset(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  spareFd_.Reset(open("/dev/null", O_RDONLY | O_CLOEXEC));
  if (epollFd_ < 0 || wakeFd_ < 0 || !SetEvents(epollFd_, EPOLL_CTL_ADD, wakeFd_, kWakeMark, EPOLLIN | EPOLLET))
    throw SystemError(env, errno, "epoll", "of the clients' sockets");
  Napi::Object self = info.This().As<Napi::Object>();
  ready_ = shared_.Add<int32_t>(self, "ready", kMaxReady * kReadyFields);
  wakeups_ = shared_.Add<int32_t>(self, "wakeups", kMaxWakeups * kWakeupFields);
  credentials_ = shared_.Add<int32_t>(self, "credentials", 4);
}

IpcPoller::~IpcPoller() { CloseAll(); }

IpcSocket* IpcPoller::Find(int32_t number) const {
  return number >= 0 && static_cast<size_t>(number) < sockets_.size() ? sockets_[number].get() : nullptr;
}

IpcSocket& IpcPoller::SocketAt(int32_t number) const {
  IpcSocket* socket = Find(number);
  if (socket == nullptr) throw Napi::RangeError::New(Env(), "There is no such socket.");
  return *socket;
}

int32_t IpcPoller::Add(int fd, IpcSocketKind kind) {
  const int32_t number = free_.empty() ? static_cast<int32_t>(sockets_.size()) : free_.back();
  auto socket = std::make_unique<IpcSocket>();
  socket->number = number;
  socket->fd.Reset(fd);
  socket->kind = kind;
  // Listening sockets are level-triggered, because a round of accepts is bounded.
  const uint32_t events = kind == IpcSocketKind::kListening ? static_cast<uint32_t>(EPOLLIN) : kAlways;
  errno = EMFILE;
  if (number == kMaxSockets || !SetEvents(epollFd_, EPOLL_CTL_ADD, fd, number, events)) return -1;
  if (free_.empty()) sockets_.emplace_back();
  else free_.pop_back();
  sockets_[number] = std::move(socket);
  return number;
}

void IpcPoller::Release(int32_t number) {
  std::unique_ptr<IpcSocket> socket = std::move(sockets_[number]);
  socket->waiter.reset();
  // A child process may hold a copy of the descriptor; shutdown makes the peer see EOF anyway.
  if (socket->kind != IpcSocketKind::kListening) shutdown(socket->fd, SHUT_RDWR);
  epoll_ctl(epollFd_, EPOLL_CTL_DEL, socket->fd, nullptr);
  socket->fd.Reset();
  closed_.push_back(number);
  if (starved_ && !ended_) Starve(false);
}

void IpcPoller::Starve(bool starved) {
  if (!starved) {
    spareFd_.Reset(open("/dev/null", O_RDONLY | O_CLOEXEC));
    if (spareFd_ < 0) return;
  }
  if (starved == starved_) return;
  starved_ = starved;
  const uint32_t events = EPOLLIN | (starved ? static_cast<uint32_t>(EPOLLET) : 0u);
  for (const auto& socket : sockets_)
    if (socket && socket->kind == IpcSocketKind::kListening) SetEvents(epollFd_, EPOLL_CTL_MOD, socket->fd, socket->number, events);
}

void IpcPoller::CloseSocket(int32_t number) { Release(SocketAt(number).number); }

void IpcPoller::Attach(int32_t number, Napi::Object options) {
  IpcSocket& socket = SocketAt(number);
  const auto semaphore = [&](const char* name) {
    const Napi::Value value = options.Get(name);
    if (!value.IsObject()) return Semaphore();
    const Napi::Object place = value.As<Napi::Object>();
    return Semaphore(MappingArgument(place.Get("memory")), place.Get("offset"));
  };
  if (socket.waiter != nullptr) throw Napi::Error::New(Env(), "The socket is already attached.");
  socket.loud = semaphore("loud");
  socket.quiet = semaphore("quiet");
  socket.watched = semaphore("watched");
  socket.awaited = semaphore("awaited");
  socket.isWakeupOnly = true;
  // Re-arming reports data that has already arrived.
  Watch(socket, false);
}

void IpcPoller::AwaitSemaphore(int32_t number) {
  IpcSocket& socket = SocketAt(number);
  if (!socket.awaited) throw Napi::Error::New(Env(), "The socket has no semaphore to wait for.");
  if (socket.waiter == nullptr) socket.waiter = std::make_unique<SemaphoreWaiter>(Env(), socket.awaited, wakeFd_);
  socket.waiter->Begin();
}

void IpcPoller::Watch(const IpcSocket& socket, bool writable) {
  SetEvents(epollFd_, EPOLL_CTL_MOD, socket.fd, socket.number, kAlways | (writable ? static_cast<uint32_t>(EPOLLOUT) : 0u));
}

void IpcPoller::Start(bool isBackground) {
  if (handles_ != nullptr || ended_) throw Napi::Error::New(Env(), "The poller is already started or closed.");
  handles_ = std::make_unique<LoopHandles>(Env(), this, [this] { CloseAll(); });
  Ref();
  handles_->Poll(epollFd_, [](uv_poll_t* handle, int, int) { static_cast<IpcPoller*>(handle->data)->Wake(); });
  handles_->KeepAlive(!isBackground);
}

void IpcPoller::CloseFromScript() {
  const bool referenced = handles_ != nullptr;
  CloseAll();
  onReady_.Reset();
  if (referenced) Unref();
}

void IpcPoller::CloseAll() {
  if (ended_) return;
  ended_ = true;
  for (size_t i = 0; i < sockets_.size(); i++)
    if (sockets_[i]) Release(static_cast<int32_t>(i));
  handles_.reset();
  for (OwnedFd* fd : {&epollFd_, &wakeFd_, &spareFd_}) fd->Reset();
}

void IpcPoller::Wake() {
  if (starved_) Starve(false);
  free_.insert(free_.end(), closed_.begin(), closed_.end());
  closed_.clear();
  epoll_event events[kMaxReady / 2];
  const int came = epoll_wait(epollFd_, events, kMaxReady / 2, 0);
  int count = 0;
  const auto report = [&](int32_t number, int32_t what) {
    ready_[count * kReadyFields] = number;
    ready_[count * kReadyFields + 1] = what;
    count++;
  };
  bool waited = false;
  for (int i = 0; i < came; i++) {
    const int32_t number = static_cast<int32_t>(events[i].data.u64);
    if (number == kWakeMark) {
      waited = true;
      continue;
    }
    IpcSocket* socket = Find(number);
    const int32_t what = socket == nullptr ? 0 : Poll(socket, events[i].events);
    if (what != 0) report(number, what);
  }
  if (waited) {
    eventfd_t ignored;
    eventfd_read(wakeFd_, &ignored);
    size_t left = 0;
    for (size_t i = 0; i < sockets_.size(); i++) {
      IpcSocket* socket = sockets_[i].get();
      if (socket == nullptr || socket->waiter == nullptr) continue;
      if (count == kMaxReady) left++;
      else if (socket->waiter->Taken()) report(static_cast<int32_t>(i), kWaited);
    }
    if (left > 0) eventfd_write(wakeFd_, 1);
  }
  if (count == 0) return;
  CallBack(onReady_, count);
}

int32_t IpcPoller::Poll(IpcSocket* socket, uint32_t events) {
  int32_t what = 0;
  if ((events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0) socket->hungUp = true;
  if ((events & EPOLLOUT) != 0) {
    if (socket->isWakeupOnly) SendWakeupBytes(socket, 0);
    else what |= kWritable;
  }
  if ((events & EPOLLIN) != 0) {
    const bool drains = socket->isWakeupOnly && socket->kind == IpcSocketKind::kStream;
    if (drains) DrainBytes(socket);
    if (!drains || !socket->watched || socket->watched.Value() > 0) what |= kReadable;
  }
  return socket->hungUp ? what | kHungUp : what;
}

void IpcPoller::DrainBytes(IpcSocket* socket) {
  char bytes[kDrainBytes];
  for (int i = 0; i < kDrainReads; i++) {
    const ssize_t got = recv(socket->fd, bytes, sizeof bytes, MSG_DONTWAIT);
    if (got == 0) socket->hungUp = true;
    if (got < static_cast<ssize_t>(sizeof bytes)) return;
  }
  // Data remains, and an edge-triggered socket would not report it again.
  Watch(*socket, socket->owed > 0);
}

void IpcPoller::SendWakeupBytes(IpcSocket* socket, uint32_t more) {
  static const char zeros[4096] = {};
  const bool blocked = socket->owed > 0;
  uint32_t& owed = socket->owed;
  owed += more;
  // While bytes are pending, new ones wait too, until the socket is writable.
  if (blocked && more > 0) return;
  while (owed > 0) {
    const ssize_t sent = send(socket->fd, zeros, std::min<size_t>(owed, sizeof zeros), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0 && errno != EAGAIN) owed = 0;  // The peer is gone, which epoll reports.
    if (sent <= 0) break;
    owed -= static_cast<uint32_t>(sent);
  }
  if (blocked || owed > 0) Watch(*socket, owed > 0);
}

void IpcPoller::RingOne(int32_t number, int32_t quiet, int32_t loud) {
  IpcSocket* socket = Find(number);
  if (socket == nullptr) return;
  if (loud > 0) {
    // Post the semaphore first, so that the reader of the byte finds the message.
    if (socket->loud) socket->loud.Post(static_cast<uint32_t>(loud));
    SendWakeupBytes(socket, static_cast<uint32_t>(loud));
  }
  // Responses come last: as with libqb, a client that has its response can dispatch the events that were sent before it.
  if (quiet > 0 && socket->quiet) socket->quiet.Post(static_cast<uint32_t>(quiet));
}

void IpcPoller::Ring(uint32_t count) {
  for (uint32_t i = 0; i < count && i < kMaxWakeups; i++)
    RingOne(wakeups_[i * kWakeupFields], wakeups_[i * kWakeupFields + 1], wakeups_[i * kWakeupFields + 2]);
}

}  // namespace chorale
