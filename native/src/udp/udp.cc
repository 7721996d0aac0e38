#include "udp.h"

#include <unistd.h>

#include <string>

#include "../count_method.h"
#include "../errors.h"
#include "udp_buffers.h"

namespace chorale {

namespace {

constexpr size_t kPage = 4096;

size_t PageAligned(size_t bytes) { return (bytes + kPage - 1) / kPage * kPage; }

Address AddressArgument(Napi::Value text, int port) {
  Address address;
  if (port < 0 || port > 65535) throw Napi::RangeError::New(text.Env(), "A port is 0 to 65535.");
  if (!text.IsString() || !ParseAddress(text.As<Napi::String>(), static_cast<uint16_t>(port), &address))
    throw Napi::TypeError::New(text.Env(), "'" + text.ToString().Utf8Value() + "' is not a numeric IPv4 or IPv6 address.");
  return address;
}

Napi::Array ArrayArgument(Napi::Value value, uint32_t limit) {
  if (!value.IsArray() || value.As<Napi::Array>().Length() > limit)
    throw Napi::TypeError::New(value.Env(), "An array of at most 4096 entries is required.");
  return value.As<Napi::Array>();
}

void CleanUp(napi_async_cleanup_hook_handle, void* data) {
  // The environment is shutting down, and its loop must outlive these handles. Closed() removes the hook after the last one.
  Handles* handles = static_cast<Handles*>(data);
  if (handles->owner != nullptr) handles->owner->CloseSockets();
}

}  // namespace

void UdpEndpoints::Define(Napi::Env env, Napi::Object exports) {
  exports.Set("UdpEndpoints", DefineClass(env, "UdpEndpoints",
                                          {
                                              InstanceMethod<&UdpEndpoints::Bind>("bind"),
                                              InstanceMethod<&UdpEndpoints::JoinGroup>("joinGroup"),
                                              InstanceMethod<&UdpEndpoints::LeaveGroup>("leaveGroup"),
                                              InstanceMethod<&UdpEndpoints::SetMulticastOptions>("setMulticast"),
                                              InstanceMethod<&UdpEndpoints::SetDestinations>("setDestinations"),
                                              InstanceMethod<&UdpEndpoints::SetSources>("setSources"),
                                              InstanceMethod<&UdpEndpoints::DropOwn>("dropOwn"),
                                              InstanceMethod<&UdpEndpoints::SetCryptor>("setCryptor"),
                                              InstanceMethod<&UdpEndpoints::TakeSuspects>("takeSuspects"),
                                              InstanceMethod<&UdpEndpoints::Start>("start"),
                                              InstanceMethod<&UdpEndpoints::CloseFromScript>("close"),
                                              PropertyDescriptor(CountMethod<UdpEndpoints, &UdpEndpoints::SendQueued>("flush")),
                                              PropertyDescriptor(napi_property_descriptor{"discardPending", nullptr, DiscardPending, nullptr,
                                                                                          nullptr, nullptr, napi_default, nullptr}),
                                          }));
  Napi::Array names = Napi::Array::New(env, kCounters);
  for (uint32_t i = 0; i < kCounters; i++) names.Set(i, Napi::String::New(env, kCounterNames[i]));
  exports.Set("counterNames", names);
}

UdpEndpoints::UdpEndpoints(const Napi::CallbackInfo& info) : Napi::ObjectWrap<UdpEndpoints>(info) {
  if (info.Length() != 2 || !info[1].IsFunction())
    throw Napi::TypeError::New(info.Env(), "UdpEndpoints(arena, onReceive) takes an Arena and a function.");
  arena_ = ArenaObject::From(info[0]);
  onReceive_ = Napi::Persistent(info[1].As<Napi::Function>());
  reading_ = std::make_unique<Reading>();
  reading_->rest = Mapping::Create(static_cast<size_t>(kReceiveBatch) * kLargeFrameBytes);
  if (!reading_->rest) throw SystemError(info.Env(), ENOMEM, "mmap", "of the receive buffers");
  sending_ = std::make_unique<Sending>();
  ShareMemory(info.This().As<Napi::Object>());
}

UdpEndpoints::~UdpEndpoints() { CloseSockets(); }

void UdpEndpoints::ShareMemory(Napi::Object self) {
  Napi::Env env = self.Env();
  const size_t columnBytes = PageAligned(kMaxReceive * sizeof(int32_t));
  const size_t transmitBytes = PageAligned(kMaxTransmit * kTransmitFields * sizeof(int32_t));
  const size_t counterBytes = PageAligned(kCounters * sizeof(double));
  const size_t refusedBytes = PageAligned(kMaxSources * sizeof(int32_t));
  const size_t headBytes = PageAligned(kMaxTransmit * kMaxHead);
  shared_ = Mapping::Create(5 * columnBytes + transmitBytes + kPage + refusedBytes + headBytes + counterBytes);
  if (!shared_) throw SystemError(env, ENOMEM, "mmap", "of the shared arrays");
  size_t offset = 0;
  const auto ints = [&](const char* name, size_t entries, size_t bytes) {
    auto* data = reinterpret_cast<int32_t*>(shared_->data() + offset);
    self.Set(name, Napi::Int32Array::New(env, entries, Share(env, shared_, offset, entries * sizeof(int32_t)), 0));
    offset += bytes;
    return data;
  };
  frames_ = ints("frames", kMaxReceive, columnBytes);
  lengths_ = ints("lengths", kMaxReceive, columnBytes);
  origins_ = ints("sources", kMaxReceive, columnBytes);
  receivedOn_ = ints("sockets", kMaxReceive, columnBytes);
  fragmentBytes_ = ints("fragmentBytes", kMaxReceive, columnBytes);
  transmit_ = ints("transmit", kMaxTransmit * kTransmitFields, transmitBytes);
  expecting_ = ints("expecting", 1, kPage);
  refused_ = ints("refused", kMaxSources, refusedBytes);
  heads_ = shared_->data() + offset;
  self.Set("heads", Share(env, shared_, offset, kMaxTransmit * kMaxHead));
  offset += headBytes;
  counters_ = reinterpret_cast<double*>(shared_->data() + offset);
  self.Set("counters", Napi::Float64Array::New(env, kCounters, Share(env, shared_, offset, kCounters * sizeof(double)), 0));
}

Napi::Value UdpEndpoints::Bind(const Napi::CallbackInfo& info) {
  Napi::Env env = info.Env();
  if (started_ || closed_) throw Napi::Error::New(env, "Sockets must be bound before start.");
  if (!info[0].IsObject()) throw Napi::TypeError::New(env, "bind(options) takes an object.");
  auto socket = std::make_unique<UdpSocket>();
  socket->owner = this;
  socket->index = static_cast<int>(sockets_.size());
  OpenSocket(info[0].As<Napi::Object>(), socket.get());
  sockets_.push_back(std::move(socket));
  return DescribeSocket(env, *sockets_.back());
}

UdpSocket& UdpEndpoints::SocketAt(Napi::Value index) {
  const uint32_t number = index.IsNumber() ? index.As<Napi::Number>().Uint32Value() : UINT32_MAX;
  if (number >= sockets_.size()) throw Napi::RangeError::New(index.Env(), "There is no such socket.");
  return *sockets_[number];
}

void UdpEndpoints::Membership(const Napi::CallbackInfo& info, bool join) {
  ChangeMembership(info.Env(), SocketAt(info[0]), AddressArgument(info[1], 0), AddressArgument(info[2], 0), join);
}

void UdpEndpoints::JoinGroup(const Napi::CallbackInfo& info) { Membership(info, true); }

void UdpEndpoints::LeaveGroup(const Napi::CallbackInfo& info) { Membership(info, false); }

void UdpEndpoints::SetMulticastOptions(const Napi::CallbackInfo& info) {
  SetMulticast(info.Env(), SocketAt(info[0]), AddressArgument(info[1], 0), info[2].ToNumber().Int32Value(),
               info[3].ToBoolean());
}

void UdpEndpoints::SetDestinations(const Napi::CallbackInfo& info) {
  Napi::Array list = ArrayArgument(info[0], kMaxSources);
  std::vector<Destination> destinations(list.Length());
  for (uint32_t i = 0; i < list.Length(); i++) {
    Napi::Object entry = list.Get(i).ToObject();
    destinations[i] = {AddressArgument(entry.Get("address"), entry.Get("port").ToNumber().Int32Value()),
                       entry.Get("inAll").ToBoolean()};
    GiveScope(entry.Get("scopeOf"), &destinations[i].address);
  }
  destinations_ = std::move(destinations);
  MarkLegacyDestinations();
}

void UdpEndpoints::MarkLegacyDestinations() {
  legacyDestinations_ = 0;
  for (Destination& destination : destinations_) {
    destination.isLegacy = legacyHosts_.Has(destination.address);
    if (destination.isLegacy) legacyDestinations_++;
  }
}

void UdpEndpoints::SetSources(const Napi::CallbackInfo& info) {
  Napi::Array list = ArrayArgument(info[0], kMaxSources);
  std::vector<Address> sources(list.Length());
  for (uint32_t i = 0; i < list.Length(); i++) sources[i] = AddressArgument(list.Get(i), 0);
  sources_ = std::move(sources);
  lastSource_ = 0;
  filter_ = info[1].ToBoolean();
}

void UdpEndpoints::DropOwn(const Napi::CallbackInfo& info) {
  own_ = AddressArgument(info[0], info[1].ToNumber().Int32Value());
}

void UdpEndpoints::SetCryptor(const Napi::CallbackInfo& info) { keys_ = CryptorObject::From(info[0]); }

Napi::Value UdpEndpoints::TakeSuspects(const Napi::CallbackInfo& info) {
  Napi::Env env = info.Env();
  Napi::Array result = Napi::Array::New(env);
  for (const SuspectSender& sender : suspects_.Take()) {
    const bool isKnown = sender.address.length != 0;
    Napi::Object one = Napi::Object::New(env);
    one.Set("address", isKnown ? sender.address.Text() : "");
    one.Set("port", isKnown ? sender.address.port() : 0);
    one.Set("packets", sender.packets);
    if (sender.isListed) one.Set("undecryptable", Napi::Buffer<uint8_t>::Copy(env, sender.sample.data(), sender.sample.size()));
    result.Set(result.Length(), one);
  }
  return result;
}

void UdpEndpoints::Start(const Napi::CallbackInfo& info) {
  Napi::Env env = info.Env();
  const uint32_t pollMicroseconds = info[0].IsNumber() ? info[0].As<Napi::Number>().Uint32Value() : 0;
  if (started_ || closed_) throw Napi::Error::New(env, "The sockets are already started or closed.");
  uv_loop_t* loop = nullptr;
  if (napi_get_uv_event_loop(env, &loop) != napi_ok) throw Napi::Error::New(env, "There is no event loop.");
  loop_ = loop;
  started_ = true;
  Ref();
  handles_ = new Handles();
  handles_->owner = this;
  if (napi_add_async_cleanup_hook(env, CleanUp, handles_, &handles_->hook) != napi_ok)
    throw Napi::Error::New(env, "The environment is ending.");
  handles_->busyPoll = std::make_unique<BusyPoll>(uint64_t{1000} * pollMicroseconds, counters_);
  uv_prepare_init(loop, &handles_->waiting);
  handles_->waiting.data = handles_;
  uv_prepare_start(&handles_->waiting, [](uv_prepare_t* waiting) {
    static_cast<Handles*>(waiting->data)->owner->WaitForRing();
  });
  handles_->open++;
  for (auto& socket : sockets_) {
    if (!socket->receives()) continue;
    const int refused = uv_poll_init(loop, &socket->poll, socket->fd);
    if (refused != 0) throw SystemError(env, -refused, "uv_poll_init", "of a socket");
    socket->poll.data = socket.get();
    socket->handles = handles_;
    handles_->open++;
    const int failed = uv_poll_start(&socket->poll, UV_READABLE, OnPoll);
    if (failed != 0) throw SystemError(env, -failed, "uv_poll_start", "of a socket");
  }
}

void UdpEndpoints::CloseFromScript(const Napi::CallbackInfo&) {
  const bool referenced = started_ && !closed_;
  CloseSockets();
  // The callback references this object's user, so keeping it would prevent garbage collection of both.
  onReceive_.Reset();
  if (referenced) Unref();
}

void UdpEndpoints::CloseSockets() {
  if (closed_) return;
  closed_ = true;
  for (int i = 0; i < tokenCount_; i++) arena_->Release(tokens_[i].frame);
  tokenCount_ = 0;
  for (auto& socket : sockets_) {
    if (socket->handles != nullptr) {
      uv_close(reinterpret_cast<uv_handle_t*>(&socket->poll), ClosedSocket);
      close(socket->fd);
      socket->fd = -1;
      socket.release();  // ClosedSocket() frees it.
    }
  }
  sockets_.clear();
  if (handles_ == nullptr) return;
  handles_->owner = nullptr;
  if (handles_->busyPoll != nullptr) {
    uv_close(reinterpret_cast<uv_handle_t*>(&handles_->waiting),
             [](uv_handle_t* closed) { Closed(static_cast<Handles*>(closed->data)); });
  }
  if (handles_->open == 0) ForgetHandles(handles_);
  handles_ = nullptr;
}

void UdpEndpoints::ClosedSocket(uv_handle_t* handle) {
  auto* socket = static_cast<UdpSocket*>(handle->data);
  Handles* handles = socket->handles;
  delete socket;
  Closed(handles);
}

void UdpEndpoints::Closed(Handles* handles) {
  if (--handles->open == 0) ForgetHandles(handles);
}

void UdpEndpoints::ForgetHandles(Handles* handles) {
  napi_remove_async_cleanup_hook(handles->hook);
  delete handles;
}

napi_value UdpEndpoints::DiscardPending(napi_env env, napi_callback_info info) {
  size_t arguments = 0;
  napi_value self;
  void* endpoints = nullptr;
  if (napi_get_cb_info(env, info, &arguments, nullptr, &self, nullptr) != napi_ok ||
      napi_unwrap(env, self, &endpoints) != napi_ok) {
    napi_throw_type_error(env, nullptr, "discardPending() is a method of UdpEndpoints.");
    return nullptr;
  }
  napi_value result = nullptr;
  napi_create_uint32(env, static_cast<UdpEndpoints*>(endpoints)->DiscardAll(), &result);
  return result;
}

}  // namespace chorale
