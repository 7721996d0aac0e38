#include <netinet/in.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "verbs_endpoints.h"

namespace chorale {

namespace {

/** Fields of a transmit entry, as core/platform/native.ts has them; of the others RDMA has no use. */
enum Field { kFrame, kLength, kDestination };
constexpr int32_t kAll = -1;
constexpr int32_t kNobody = -2;
/** So long a flush waits for the card to take what was sent before, in nanoseconds; it takes megabytes in that time. */
constexpr uint64_t kWaitMost = 2'000'000;

}  // namespace

/** Sends what the first `count` transmit entries describe, in their order to each node. */
void VerbsEndpoints::SendQueued(uint32_t count) {
  if (count > kTransmitMost) {
    Count(kSendInvalid, count - kTransmitMost);
    count = kTransmitMost;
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
  const bool isKnown = to == kAll || (to >= 0 && to < static_cast<int32_t>(kPeersMost) && peers_[to]);
  if (bytes == nullptr || entry[kLength] <= 0 || static_cast<uint32_t>(entry[kLength]) > room || !isKnown) {
    Count(kSendInvalid);
    return nothing;
  }
  const auto length = static_cast<uint32_t>(entry[kLength]);
  const bool seals = keys_ && keys_->Overhead() > 0;
  // What is for one node alone is the caller's again after the flush.
  if (seals || (to != kAll && length > queues_->inlineBytes())) return Copy(bytes, length, to);
  if (length <= queues_->inlineBytes()) return {bytes, length, -1, to, 0};
  // One that is under way a hundred times already.
  if (!arena_->Hold(entry[kFrame])) return Copy(bytes, length, to);
  return {bytes, length, entry[kFrame], to, 0};
}

/** In a frame of the driver's own, sealed if there is a key. It is free as soon as it has left. */
VerbsEndpoints::Outgoing VerbsEndpoints::Copy(const uint8_t* bytes, uint32_t length, int32_t to) {
  const bool seals = keys_ && keys_->Overhead() > 0;
  const size_t most = length + (seals ? keys_->Overhead() : 0);
  const int32_t frame = (most <= arena_->slotBytes ? arena_->small : arena_->large).Pop();
  uint32_t room = 0;
  uint8_t* copy = arena_->Find(frame, &room);
  if (copy == nullptr || most > room) {
    Count(copy == nullptr ? kSendBufferFull : kSendTooLong);
    if (copy != nullptr) arena_->Release(frame);
    return {nullptr, 0, -1, kNobody, 0};
  }
  const iovec part = {const_cast<uint8_t*>(bytes), length};
  size_t copied = length;
  if (seals) copied = keys_->Seal(&part, 1, copy);
  else std::memcpy(copy, bytes, length);
  if (copied == 0) Count(kSendErrors);
  arena_->Hold(frame);
  arena_->Release(frame);
  return {copy, static_cast<uint32_t>(copied), frame, copied == 0 ? kNobody : to, 0};
}

/**
 * Whoever the last unicast is for, the ring's next member who gets the token, is sent it and all before it ahead of the others: it works
 * while they are sent to. They follow in the order in which they will have the token.
 */
void VerbsEndpoints::SendAll(uint32_t count) {
  uint32_t served = count;
  while (served > 0 && outgoing_[served - 1].to < 0) served--;
  VerbsPeer* next = served == 0 ? nullptr : peers_[outgoing_[served - 1].to].get();
  const auto at = std::find(order_.begin(), order_.end(), next);
  const size_t first = at == order_.end() ? 0 : static_cast<size_t>(at - order_.begin());
  const auto reaches = [&](const Outgoing& outgoing, VerbsPeer* peer) {
    return outgoing.to == kAll || (outgoing.to >= 0 && peers_[outgoing.to].get() == peer);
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
  LookFor(peer);
  if (peer->address == nullptr) return Count(kSendPeerUnknown);
  const uint32_t most = std::min(peer->place.packet, queues_->device().port().mtu);
  const uint32_t pieces = (outgoing->length + most - 1) / most;
  if (pieces > Piece::kMost) return Count(kSendTooLong);
  if (pieces > 1) {
    Count(kSentInPieces);
    pieceCounter_++;
  }
  Piece piece = {peer->place.number, pieceCounter_, 0, static_cast<uint8_t>(pieces - 1)};
  for (uint32_t at = 0; at < outgoing->length; at += most, piece.index++)
    QueueRequest(*peer, outgoing->bytes + at, std::min(most, outgoing->length - at), piece);
  outgoing->requests += pieces;
  Count(kSentDatagrams);
  Count(kSentBytes, outgoing->length);
}

void VerbsEndpoints::QueueRequest(const VerbsPeer& peer, const uint8_t* bytes, uint32_t length, const Piece& piece) {
  if (chain_ == std::min(kChainMost, queues_->sends())) PostChain();
  verbs::Element& element = elements_[chain_];
  verbs::SendRequest& request = requests_[chain_];
  element = {reinterpret_cast<uint64_t>(bytes), length, key_};
  request = {};
  request.elements = &element;
  request.count = 1;
  request.operation = verbs::kSendWithImmediate;
  request.flags = length <= queues_->inlineBytes() ? unsigned{verbs::kInline} : 0u;
  request.immediate = htonl(piece.Word());
  request.to.address = peer.address;
  request.to.queuePair = peer.place.queuePair;
  request.to.qkey = peer.place.qkey;
  if (chain_ > 0) requests_[chain_ - 1].next = &request;
  chain_++;
}

/** Posts the chain. The completion of its last request says that all before it have left. */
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
  // Nothing tells of those that were taken: the queues have to be made anew.
  Count(refused == ENOMEM ? kSendBufferFull : kSendErrors, count);
  hasFailed_ = true;
}

/** Whether the card has places for so many requests, or has them soon. */
bool VerbsEndpoints::HasRoom(uint32_t requests) {
  const auto isFull = [&] { return sent_ - done_ + requests > queues_->sends(); };
  if (!isFull()) return true;
  const uint64_t until = uv_hrtime() + kWaitMost;
  while (isFull() && !hasFailed_ && uv_hrtime() < until) TakeSent();
  return !isFull() && !hasFailed_;
}

/** The card reads a frame after the flush: nobody else may get it until then. */
void VerbsEndpoints::DropWhenSent(const Outgoing& outgoing) {
  if (outgoing.frame == -1) return;
  if (outgoing.requests == 0) return arena_->Drop(outgoing.frame);
  // Of queues that have failed nobody knows what they read until they are gone.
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

/** What the encryption of another node is to know, which it asks for by what it sends. */
void VerbsEndpoints::SendReply(const Reply& reply, VerbsPeer* peer) {
  if (peer->address == nullptr || !isWorking()) return;
  const int32_t frame = arena_->small.Pop();
  uint32_t room = 0;
  uint8_t* bytes = arena_->Find(frame, &room);
  if (bytes == nullptr) return;
  std::memcpy(bytes, reply.data, reply.bytes);
  arena_->Hold(frame);
  arena_->Release(frame);
  Outgoing outgoing = {bytes, static_cast<uint32_t>(reply.bytes), frame, kAll, 0};
  Queue(&outgoing, peer);
  PostChain();
  DropWhenSent(outgoing);
}

}  // namespace chorale
