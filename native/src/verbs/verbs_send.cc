#include <netinet/in.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "verbs_endpoints.h"

namespace chorale {

namespace {

constexpr int32_t kNobody = -2;
/** Nanoseconds that a flush waits for room in the send queue. The card sends megabytes in that time. */
constexpr uint64_t kMaxWait = 2'000'000;

}  // namespace

/** Sends what the first `count` transmit entries describe, in their order to each node. */
void VerbsEndpoints::SendQueued(uint32_t count) {
  if (count > kMaxTransmit) {
    Count(kSendInvalid, count - kMaxTransmit);
    count = kMaxTransmit;
  }
  if (!isWorking()) return Count(kSendErrors, count);
  TakeSent();
  for (uint32_t i = 0; i < count; i++) outgoing_[i] = Prepare(transmit_ + i * kTransmitFields);
  SendAll(count);
  for (uint32_t i = 0; i < count; i++) DropWhenSent(outgoing_[i]);
}

/** Nothing JavaScript wrote is trusted: frame, length and destination must exist. */
VerbsEndpoints::Outgoing VerbsEndpoints::Prepare(const int32_t* entry) {
  const Outgoing nothing = {nullptr, 0, -1, kNobody, 0};
  const int32_t to = entry[kDestination];
  uint32_t room = 0;
  uint8_t* bytes = arena_->Find(entry[kFrame], &room);
  const bool isKnown = to == kAllPeers || (to >= 0 && to < static_cast<int32_t>(kMaxPeers) && peers_[to]);
  if (bytes == nullptr || entry[kLength] <= 0 || static_cast<uint32_t>(entry[kLength]) > room || !isKnown) {
    Count(kSendInvalid);
    return nothing;
  }
  const auto length = static_cast<uint32_t>(entry[kLength]);
  const bool encrypts = keys_ && keys_->Overhead() > 0;
  // The caller may reuse a unicast frame after the flush.
  if (encrypts || (to != kAllPeers && length > queues_->inlineBytes())) return Copy(bytes, length, to);
  if (length <= queues_->inlineBytes()) return {bytes, length, -1, to, 0};
  // The frame's hold count is at its maximum.
  if (!arena_->Hold(entry[kFrame])) return Copy(bytes, length, to);
  return {bytes, length, entry[kFrame], to, 0};
}

/** Copies a packet to a new frame, encrypting it if there is a key. The frame is freed once it has been sent. */
VerbsEndpoints::Outgoing VerbsEndpoints::Copy(const uint8_t* bytes, uint32_t length, int32_t to) {
  const bool encrypts = keys_ && keys_->Overhead() > 0;
  const size_t limit = length + (encrypts ? keys_->Overhead() : 0);
  const int32_t frame = arena_->Take(limit);
  uint32_t room = 0;
  uint8_t* copy = arena_->Find(frame, &room);
  if (copy == nullptr || limit > room) {
    Count(copy == nullptr ? kSendBufferFull : kSendTooLong);
    if (copy != nullptr) arena_->Release(frame);
    return {nullptr, 0, -1, kNobody, 0};
  }
  const iovec part = {const_cast<uint8_t*>(bytes), length};
  size_t copied = length;
  if (encrypts) copied = keys_->Encrypt(&part, 1, copy);
  else std::memcpy(copy, bytes, length);
  if (copied == 0) Count(kSendErrors);
  arena_->Hold(frame);
  arena_->Release(frame);
  return {copy, static_cast<uint32_t>(copied), frame, copied == 0 ? kNobody : to, 0};
}

/**
 * Serves the destination of the last unicast first. That is the next token holder, which can then work while the others are served in
 * token order.
 */
void VerbsEndpoints::SendAll(uint32_t count) {
  uint32_t served = count;
  while (served > 0 && outgoing_[served - 1].to < 0) served--;
  VerbsPeer* next = served == 0 ? nullptr : peers_[outgoing_[served - 1].to].get();
  const auto at = std::find(order_.begin(), order_.end(), next);
  const size_t first = at == order_.end() ? 0 : static_cast<size_t>(at - order_.begin());
  const auto reaches = [&](const Outgoing& outgoing, VerbsPeer* peer) {
    return outgoing.to == kAllPeers || (outgoing.to >= 0 && peers_[outgoing.to].get() == peer);
  };
  for (uint32_t i = 0; i < served; i++)
    if (reaches(outgoing_[i], next)) Queue(&outgoing_[i], next);
  for (uint32_t i = 0; i < count; i++) {
    for (size_t place = 0; place < order_.size(); place++) {
      VerbsPeer* peer = order_[(first + place) % order_.size()];
      if (reaches(outgoing_[i], peer) && (peer != next || i >= served)) Queue(&outgoing_[i], peer);
    }
  }
  PostChain();
}

void VerbsEndpoints::Queue(Outgoing* outgoing, VerbsPeer* peer) {
  Resolve(peer);
  if (peer->address == nullptr) return Count(kSendPeerUnknown);
  const uint32_t limit = std::min(peer->place.packet, queues_->device().port().mtu);
  const uint32_t fragments = (outgoing->length + limit - 1) / limit;
  if (fragments > Fragment::kMax) return Count(kSendTooLong);
  if (fragments > 1) {
    Count(kSentFragmented);
    fragmentCounter_++;
  }
  Fragment fragment = {peer->place.number, fragmentCounter_, 0, static_cast<uint8_t>(fragments - 1)};
  for (uint32_t at = 0; at < outgoing->length; at += limit, fragment.index++)
    QueueRequest(*peer, outgoing->bytes + at, std::min(limit, outgoing->length - at), fragment);
  outgoing->requests += fragments;
  Count(kSentDatagrams);
  Count(kSentBytes, outgoing->length);
}

void VerbsEndpoints::QueueRequest(const VerbsPeer& peer, const uint8_t* bytes, uint32_t length, const Fragment& fragment) {
  if (chain_ == std::min(kMaxChain, queues_->sends())) PostChain();
  verbs::Element& element = elements_[chain_];
  verbs::SendRequest& request = requests_[chain_];
  element = {reinterpret_cast<uint64_t>(bytes), length, key_};
  request = {};
  request.elements = &element;
  request.count = 1;
  request.operation = verbs::kSendWithImmediate;
  request.flags = length <= queues_->inlineBytes() ? unsigned{verbs::kInline} : 0u;
  request.immediate = htonl(fragment.Word());
  request.to.address = peer.address;
  request.to.queuePair = peer.place.queuePair;
  request.to.qkey = peer.place.qkey;
  if (chain_ > 0) requests_[chain_ - 1].next = &request;
  chain_++;
}

/** Posts the chain. The completion of its last request implies that of all earlier ones. */
void VerbsEndpoints::PostChain() {
  const uint32_t count = chain_;
  chain_ = 0;
  if (count == 0 || hasFailed_) return;
  if (!HasRoom(count)) return Count(kSendBufferFull, count);
  requests_[count - 1].flags |= verbs::kSignaled;
  requests_[count - 1].id = sent_ + count;
  verbs::SendRequest* bad = nullptr;
  const int refused = queues_->Post(requests_, &bad);
  if (refused == 0) {
    sent_ += count;
    return;
  }
  // The accepted requests will produce no completion, so the queues must be recreated.
  Count(refused == ENOMEM ? kSendBufferFull : kSendErrors, count);
  hasFailed_ = true;
}

/** Whether the send queue has room for this many requests, after a short wait if necessary. */
bool VerbsEndpoints::HasRoom(uint32_t requests) {
  const auto isFull = [&] { return sent_ - done_ + requests > queues_->sends(); };
  if (!isFull()) return true;
  const uint64_t until = uv_hrtime() + kMaxWait;
  while (isFull() && !hasFailed_ && uv_hrtime() < until) TakeSent();
  return !isFull() && !hasFailed_;
}

/** The card reads a frame after the flush, so it must not be reused until the send completes. */
void VerbsEndpoints::DropWhenSent(const Outgoing& outgoing) {
  if (outgoing.frame == -1) return;
  if (outgoing.requests == 0) return arena_->Drop(outgoing.frame);
  // Failed queues may read the frame until they are destroyed.
  held_[(heldFirst_ + heldCount_++) % held_.size()] = {outgoing.frame, hasFailed_ ? UINT64_MAX : sent_};
}

void VerbsEndpoints::TakeSent() {
  if (!isWorking() || heldCount_ + (sent_ - done_) == 0) return;
  verbs::Completion completions[kBatch];
  for (int taken = kBatch; taken == kBatch;) {
    taken = queues_->TakeSent(completions, kBatch);
    for (int i = 0; i < taken; i++) {
      if (completions[i].status == verbs::kSuccess) {
        done_ = std::max(done_, completions[i].id);
        continue;
      }
      if (completions[i].status != verbs::kFlushed) Count(kQueueFailures);
      hasFailed_ = true;
    }
  }
  for (; heldCount_ > 0 && held_[heldFirst_].until <= done_; heldCount_--) {
    arena_->Drop(held_[heldFirst_].frame);
    heldFirst_ = (heldFirst_ + 1) % held_.size();
  }
}

/** Sends the session handshake reply that a peer's packet has triggered. */
void VerbsEndpoints::SendReply(const Reply& reply, VerbsPeer* peer) {
  if (peer->address == nullptr || !isWorking()) return;
  const int32_t frame = arena_->small.Pop();
  uint8_t* bytes = arena_->Find(frame);
  if (bytes == nullptr) return;
  std::memcpy(bytes, reply.data, reply.bytes);
  arena_->Hold(frame);
  arena_->Release(frame);
  Outgoing outgoing = {bytes, static_cast<uint32_t>(reply.bytes), frame, kAllPeers, 0};
  Queue(&outgoing, peer);
  PostChain();
  DropWhenSent(outgoing);
}

}  // namespace chorale
