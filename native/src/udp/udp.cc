#include "udp.h"

#include "../binding.h"
#include "udp_buffers.h"

namespace chorale {

namespace {

Napi::Array ArrayArgument(Napi::Value value, uint32_t limit) {
  if (!value.IsArray() || value.As<Napi::Array>().Length() > limit)
    throw Napi::TypeError::New(value.Env(), "An array of at most 4096 entries is required.");
  return value.As<Napi::Array>();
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
                                              CountMethod<UdpEndpoints, &UdpEndpoints::SendQueued>("flush"),
                                              InstanceMethod<&UdpEndpoints::DiscardPending>("discardPending"),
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
  Napi::Object self = info.This().As<Napi::Object>();
  frames_ = shared_.Add<int32_t>(self, "frames", kMaxReceive);
  lengths_ = shared_.Add<int32_t>(self, "lengths", kMaxReceive);
  origins_ = shared_.Add<int32_t>(self, "sources", kMaxReceive);
  receivedOn_ = shared_.Add<int32_t>(self, "sockets", kMaxReceive);
  fragmentBytes_ = shared_.Add<int32_t>(self, "fragmentBytes", kMaxReceive);
  transmit_ = shared_.Add<int32_t>(self, "transmit", kMaxTransmit * kTransmitFields);
  expecting_ = shared_.Add<int32_t>(self, "expecting", 1);
  refused_ = shared_.Add<int32_t>(self, "refused", kMaxSources);
  counters_ = shared_.Add<double>(self, "counters", kCounters);
  Napi::ArrayBuffer heads = shared_.AddBuffer(info.Env(), kMaxTransmit * kMaxHead);
  self.Set("heads", heads);
  heads_ = static_cast<uint8_t*>(heads.Data());
}

UdpEndpoints::~UdpEndpoints() { CloseSockets(); }

Napi::Value UdpEndpoints::Bind(const Napi::CallbackInfo& info) {
  Napi::Env env = info.Env();
  if (handles_ || closed_) throw Napi::Error::New(env, "Sockets must be bound before start.");
  if (!info[0].IsObject()) throw Napi::TypeError::New(env, "bind(options) takes an object.");
  auto socket = std::make_unique<UdpSocket>();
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
  if (handles_ || closed_) throw Napi::Error::New(env, "The sockets are already started or closed.");
  handles_ = std::make_unique<LoopHandles>(env, this, [this] { CloseSockets(); });
  loop_ = handles_->loop();
  Ref();
  uv_prepare_start(handles_->Add(uv_prepare_init), [](uv_prepare_t* handle) { static_cast<UdpEndpoints*>(handle->data)->WaitForRing(); });
  for (auto& socket : sockets_)
    if (socket->receives()) handles_->Poll(socket->fd, OnPoll);
}

void UdpEndpoints::CloseFromScript(const Napi::CallbackInfo&) {
  const bool referenced = handles_ != nullptr;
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
  handles_.reset();
  sockets_.clear();
}

}  // namespace chorale
