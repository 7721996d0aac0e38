#include "udp.h"

#include "../binding.h"
#include "udp_buffers.h"

namespace chorale {

void UdpEndpoints::Define(Napi::Object exports) {
  ExportClass(exports, "UdpEndpoints", {
    Method<&UdpEndpoints::Bind>("bind"),
    Method<&UdpEndpoints::Membership<true>>("joinGroup"),
    Method<&UdpEndpoints::Membership<false>>("leaveGroup"),
    Method<&UdpEndpoints::SetMulticastOptions>("setMulticast"),
    Method<&UdpEndpoints::SetDestinations>("setDestinations"),
    Method<&UdpEndpoints::SetSources>("setSources"),
    Method<&UdpEndpoints::DropOwn>("dropOwn"),
    Method<&UdpEndpoints::SetCryptor>("setCryptor"),
    Method<&UdpEndpoints::TakeSuspects>("takeSuspects"),
    Method<&UdpEndpoints::Start>("start"),
    Method<&UdpEndpoints::CloseFromScript>("close"),
    Method<&UdpEndpoints::SendQueued>("flush"),
    Method<&UdpEndpoints::DiscardPending>("discardPending"),
  });
  Napi::Array names = Napi::Array::New(exports.Env(), kCounters);
  for (uint32_t i = 0; i < kCounters; i++) names.Set(i, kCounterNames[i]);
  exports.Set("counterNames", names);
}

static const Exports kUdpExports(UdpEndpoints::Define);

UdpEndpoints::UdpEndpoints(const Napi::CallbackInfo& info) : Wrapped(info), Endpoints(info, kMaxReceive, kCounters) {
  reading_ = std::make_unique<Reading>();
  reading_->rest = Mapping::Create(static_cast<size_t>(kReceiveBatch) * kLargeFrameBytes);
  if (!reading_->rest) throw SystemError(info.Env(), ENOMEM, "mmap", "of the receive buffers");
  sending_ = std::make_unique<Sending>();
  Napi::Object self = info.This().As<Napi::Object>();
  origins_ = shared_.Add<int32_t>(self, "sources", kMaxReceive);
  receivedOn_ = shared_.Add<int32_t>(self, "sockets", kMaxReceive);
  fragmentBytes_ = shared_.Add<int32_t>(self, "fragmentBytes", kMaxReceive);
  refused_ = shared_.Add<int32_t>(self, "refused", kMaxSources);
  Napi::ArrayBuffer heads = shared_.AddBuffer(info.Env(), kMaxTransmit * kMaxHead);
  self.Set("heads", heads);
  heads_ = static_cast<uint8_t*>(heads.Data());
}

UdpEndpoints::~UdpEndpoints() { CloseSockets(); }

Napi::Value UdpEndpoints::Bind(Napi::Object options) {
  if (handles_ || closed_) throw Napi::Error::New(Env(), "Sockets must be bound before start.");
  auto socket = std::make_unique<UdpSocket>();
  socket->index = static_cast<int>(sockets_.size());
  OpenSocket(options, socket.get());
  sockets_.push_back(std::move(socket));
  return DescribeSocket(Env(), *sockets_.back());
}

UdpSocket& UdpEndpoints::SocketAt(uint32_t number) {
  if (number >= sockets_.size()) throw Napi::RangeError::New(Env(), "There is no such socket.");
  return *sockets_[number];
}

template <bool kJoins>
void UdpEndpoints::Membership(uint32_t socket, Napi::Value group, Napi::Value local) {
  ChangeMembership(Env(), SocketAt(socket), AddressArgument(group, 0), AddressArgument(local, 0), kJoins);
}

void UdpEndpoints::SetMulticastOptions(uint32_t socket, Napi::Value local, int hops, bool loop) {
  SetMulticast(Env(), SocketAt(socket), AddressArgument(local, 0), hops, loop);
}

void UdpEndpoints::SetDestinations(Napi::Array list) {
  std::vector<Destination> destinations(list.Length());
  for (uint32_t i = 0; i < list.Length(); i++) {
    Napi::Object entry = list.Get(i).ToObject();
    destinations[i] = {AddressArgument(entry.Get("address"), entry.Get("port").ToNumber().Int32Value()),
                       entry.Get("inAll").ToBoolean()};
    GiveScope(entry.Get("scopeOf"), &destinations[i].address);
  }
  destinations_ = std::move(destinations);
}

void UdpEndpoints::SetSources(Napi::Array list, bool only) {
  std::vector<Address> sources(list.Length());
  for (uint32_t i = 0; i < list.Length(); i++) sources[i] = AddressArgument(list.Get(i), 0);
  sources_ = std::move(sources);
  lastSource_ = 0;
  filter_ = only;
}

void UdpEndpoints::DropOwn(Napi::Value address, int port) { own_ = AddressArgument(address, port); }

void UdpEndpoints::SetCryptor(Napi::Value cryptor) { keys_ = KeysArgument(cryptor); }

Napi::Value UdpEndpoints::TakeSuspects() {
  Napi::Array result = Napi::Array::New(Env());
  for (const SuspectSender& sender : suspects_.Take()) {
    const bool isKnown = sender.address.length != 0;
    Napi::Object one = Napi::Object::New(Env());
    one.Set("address", isKnown ? sender.address.Text() : "");
    one.Set("port", isKnown ? sender.address.port() : 0);
    one.Set("packets", sender.packets);
    if (sender.isListed) one.Set("undecryptable", Napi::Buffer<uint8_t>::Copy(Env(), sender.sample.data(), sender.sample.size()));
    result.Set(result.Length(), one);
  }
  return result;
}

void UdpEndpoints::Start() {
  if (handles_ || closed_) throw Napi::Error::New(Env(), "The sockets are already started or closed.");
  handles_ = std::make_unique<LoopHandles>(Env(), this, [this] { CloseSockets(); });
  Ref();
  uv_prepare_start(handles_->Add(uv_prepare_init), [](uv_prepare_t* handle) { static_cast<UdpEndpoints*>(handle->data)->WaitForRing(); });
  for (auto& socket : sockets_)
    if (socket->receives()) handles_->Poll(socket->fd, OnPoll);
}

void UdpEndpoints::CloseFromScript() {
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
