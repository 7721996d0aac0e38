#include <algorithm>
#include <cstring>

#include "../job_pool.h"
#include "verbs_endpoints.h"

namespace chorale {

namespace {

/** Nanoseconds. */
constexpr uint64_t kAskAgain = 100'000'000;
/**
 * Milliseconds. A RoCE card copies the MAC address of the peer or gateway into a handle, and nothing reports that it has changed. The
 * peer need not even fall silent, because its own handles stay valid. So a handle that is in use is replaced at this age.
 */
constexpr uint64_t kHandleLifetime = 2000;
/** The lifetime after a failed resolution: resolving a dead host occupies a pool thread for a second. */
constexpr uint64_t kHandleLifetimeAfterFailure = 30'000;

uint32_t NumberArgument(Napi::Value value) {
  const uint32_t number = value.IsNumber() ? value.As<Napi::Number>().Uint32Value() : UINT32_MAX;
  if (number >= kMaxPeers) throw Napi::RangeError::New(value.Env(), "A peer number must be 0 to 4095.");
  return number;
}

VerbsAddress PlaceArgument(Napi::Value value) {
  Napi::Object given = value.ToObject();
  const auto number = [&](const char* name) { return given.Get(name).ToNumber().Uint32Value(); };
  const Napi::Value gid = given.Get("gid");
  if (!gid.IsTypedArray() || gid.As<Napi::TypedArray>().ByteLength() != sizeof(verbs::Gid))
    throw Napi::TypeError::New(value.Env(), "A GID is a Uint8Array of 16 bytes.");
  VerbsAddress place;
  std::memcpy(place.gid.raw, gid.As<Napi::Uint8Array>().Data(), sizeof(place.gid.raw));
  place.lid = static_cast<uint16_t>(number("lid"));
  place.queuePair = number("queuePair");
  place.qkey = number("qkey");
  place.packet = number("packet");
  place.number = number("number");
  if (place.packet == 0 || place.number >= kMaxPeers) throw Napi::RangeError::New(value.Env(), "The node's packet size or number is invalid.");
  return place;
}

bool IsSamePath(const VerbsAddress& a, const VerbsAddress& b) {
  return a.lid == b.lid && std::memcmp(a.gid.raw, b.gid.raw, sizeof(a.gid.raw)) == 0;
}

}  // namespace

/** Resolves a node's address handle on a worker thread, because that can take seconds. */
class VerbsEndpoints::Search : public JobPool::Job {
 public:
  Search(VerbsEndpoints* owner, uint32_t number, const VerbsAddress& place)
      : owner_(owner),
        self_(Napi::Persistent(owner->Value())),
        device_(owner->queues_->sharedDevice()),
        number_(number),
        place_(place),
        attributes_(device_->AddressOf(place.gid, place.lid)) {}

  ~Search() override {
    if (address_ != nullptr) device_->library().freeAddress(address_);
  }

  void Run() override { address_ = device_->library().makeAddress(device_->domain(), &attributes_); }
  void Finish() override { owner_->Found(number_, device_, place_, std::exchange(address_, nullptr)); }

 private:
  VerbsEndpoints* const owner_;
  /** Keeps the owner alive until completion. */
  const Napi::ObjectReference self_;
  const std::shared_ptr<VerbsDevice> device_;
  const uint32_t number_;
  const VerbsAddress place_;
  verbs::AddressAttributes attributes_;
  verbs::AddressHandle* address_ = nullptr;
};

/** `setPeers(numbers)`: the nodes whose packets are accepted, and which get multicasts in this order. */
void VerbsEndpoints::SetPeers(Napi::Array list) {
  std::vector<uint32_t> numbers(list.Length());
  for (uint32_t i = 0; i < list.Length(); i++) numbers[i] = NumberArgument(list.Get(i));
  order_.clear();
  for (uint32_t number = 0; number < kMaxPeers; number++)
    if (peers_[number] && std::find(numbers.begin(), numbers.end(), number) == numbers.end()) Forget(std::move(peers_[number]));
  for (const uint32_t number : numbers) {
    if (!peers_[number]) peers_[number] = std::make_unique<VerbsPeer>(number);
    order_.push_back(peers_[number].get());
  }
}

/** `reach(number, place, isNewIncarnation)`: sets a node's announced address. Repeating it is cheap, and retries a failed resolution. */
void VerbsEndpoints::Reach(Napi::Value number, Napi::Value address, bool isNewIncarnation) {
  const VerbsAddress place = PlaceArgument(address);
  VerbsPeer* peer = peers_[NumberArgument(number)].get();
  if (peer == nullptr) throw Napi::RangeError::New(Env(), "There is no such node.");
  if (!IsSamePath(peer->place, place)) Retire(peer);
  // It may be another card or host under the old address.
  if (isNewIncarnation) peer->refreshAt = 0;
  peer->place = place;
  Resolve(peer);
}

/** Does nothing if the handle is fresh or was just requested. An unresponsive host is retried at a later send. */
void VerbsEndpoints::Resolve(VerbsPeer* peer) {
  if (peer->address != nullptr && uv_now(loop_) < peer->refreshAt) return;
  if (!queues_ || peer->isResolving || peer->place.packet == 0) return;
  const uint64_t now = uv_hrtime();
  if (peer->askedAt != 0 && now - peer->askedAt < kAskAgain) return;
  peer->askedAt = now;
  peer->isResolving = true;
  peer->refreshAt = uv_now(loop_) + kHandleLifetime;
  // The reply to a cipher's challenge is sent from the event loop, which has no scope open.
  const Napi::HandleScope scope(Env());
  try {
    JobPool::Of(Env(), JobPool::kRoutes).Queue(std::make_unique<Search>(this, peer->number, peer->place));
  } catch (const Napi::Error&) {
    // The process has reached its limit of threads.
    peer->isResolving = false;
  }
}

void VerbsEndpoints::Found(uint32_t number, const std::shared_ptr<VerbsDevice>& device, const VerbsAddress& place,
                           verbs::AddressHandle* address) {
  VerbsPeer* peer = peers_[number].get();
  if (peer != nullptr) peer->isResolving = false;
  const bool isWanted = peer != nullptr && queues_ && queues_->sharedDevice() == device;
  if (isWanted && address != nullptr && IsSamePath(peer->place, place)) {
    Retire(peer);
    peer->address = address;
    return;
  }
  if (address == nullptr) {
    if (isWanted && peer->refreshAt != 0) peer->refreshAt = uv_now(loop_) + kHandleLifetimeAfterFailure;
    return;
  }
  device->library().freeAddress(address);
  // The peer's address or the device has changed meanwhile.
  if (peer == nullptr) return;
  peer->askedAt = 0;
  Resolve(peer);
}

/** Takes a peer's handle out of use, and frees the earlier ones that the card has finished with. */
void VerbsEndpoints::Retire(VerbsPeer* peer) {
  if (peer->address == nullptr) return;
  oldAddresses_.emplace_back(std::exchange(peer->address, nullptr), sent_);
  TakeSent();
  if (!isWorking()) return;
  auto old = oldAddresses_.begin();
  for (; old != oldAddresses_.end() && old->second <= done_; ++old) queues_->device().library().freeAddress(old->first);
  oldAddresses_.erase(oldAddresses_.begin(), old);
}

void VerbsEndpoints::Forget(std::unique_ptr<VerbsPeer> peer) {
  DropFragments(peer.get());
  Retire(peer.get());
}

/** Frees all address handles. They belong to a device on which no queue uses them any more. */
void VerbsEndpoints::ForgetAddresses(const VerbsDevice& device) {
  for (auto& peer : peers_) {
    if (!peer) continue;
    peer->askedAt = 0;
    Retire(peer.get());
  }
  for (const auto& old : oldAddresses_) device.library().freeAddress(old.first);
  oldAddresses_.clear();
}

}  // namespace chorale
