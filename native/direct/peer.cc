#include "peer.h"

#include <algorithm>
#include <cstring>

namespace chorale::direct {

namespace {

/** Maximum time that an acknowledgement waits to be piggybacked on a reply. */
constexpr uint64_t kMaxAckDelay = kMillisecond;
/** This many packets are acknowledged at once, or the peer's window would stall. */
constexpr uint32_t kMaxUnacked = 16;
constexpr uint64_t kAskFirst = 10 * kMillisecond;
constexpr uint64_t kMaxProbeInterval = 80 * kMillisecond;
/** A peer that answers none of these initial probes is not probed again until there is a message for it. */
constexpr uint32_t kMaxHandshakeProbes = 8;

}  // namespace

Peer::Peer(const PeerOptions& options, PeerSink* sink, uint64_t now)
    : options_(options), sink_(sink), outgoing_(options.packetBytes), askAt_(now), askEvery_(kAskFirst) {}

bool Peer::Send(uint64_t tag, const uint8_t* bytes, size_t length, uint64_t now) {
  if (outgoing_.empty()) waitsSince_ = now;
  wasFull_ = !outgoing_.Add(tag, bytes, length);
  return !wasFull_;
}

bool Peer::HasRoomAgain() {
  if (!wasFull_ || !outgoing_.HasRoom()) return false;
  wasFull_ = false;
  return true;
}

/** Transmission stops early enough that the last packets have arrived or are lost before the failure is reported. */
bool Peer::HasTime(uint64_t now) const { return now < waitsSince_ + options_.failAfter - kQuiet; }

uint64_t Peer::FailsAt() const { return outgoing_.empty() ? UINT64_MAX : waitsSince_ + options_.failAfter; }

void Peer::Flush(uint64_t now) {
  if (outgoing_.empty() || !HasTime(now)) return;
  size_t bytes = 0;
  uint32_t number = 0;
  while (uint8_t* packet = outgoing_.Take(now, &bytes, &number)) {
    if (unacked_ > 0) answers_ = true;
    Transmit(packet, bytes, kContent, number);
  }
  if (outgoing_.IsHeldBack() && askAt_ == UINT64_MAX) {
    askEvery_ = kAskFirst;
    askAt_ = now + askEvery_;
  }
}

void Peer::Transmit(uint8_t* packet, size_t bytes, uint16_t flags, uint32_t number) {
  Header header;
  header.pair = options_.own ^ options_.other;
  header.received = incoming_.received();
  header.epoch = epoch_;
  header.number = number;
  header.ackEpoch = incoming_.epoch();
  header.next = incoming_.next();
  header.room = holdsBack_ ? 0 : kWindow;
  header.probe = probe_;
  header.answer = lastPeerProbe_;
  header.flags = static_cast<uint16_t>(flags | (options_.own > options_.other ? kFromHigher : 0));
  std::memcpy(packet, &header, sizeof(header));
  unacked_ = 0;
  isUrgent_ = false;
  settleBy_ = UINT64_MAX;
  sink_->Transmit(packet, bytes);
}

void Peer::SendBare(uint16_t flags) { Transmit(bare_, sizeof(bare_), flags, 0); }

void Peer::Receive(const uint8_t* packet, size_t bytes, uint64_t now) {
  Header header;
  if (bytes < sizeof(header)) return;
  std::memcpy(&header, packet, sizeof(header));
  const bool isFromHigher = (header.flags & kFromHigher) != 0;
  if (header.pair != (options_.own ^ options_.other) || isFromHigher != (options_.other > options_.own)) return;

  if (header.ackEpoch == epoch_ && outgoing_.Acknowledge(header.next, header.received, header.room, now)) waitsSince_ = now;
  for (uint64_t tag; outgoing_.Delivered(&tag);) sink_->Delivered(tag);
  if (isAsking_ && header.answer == probe_) Answered(now);
  if ((header.flags & kAsks) != 0) {
    lastPeerProbe_ = header.probe;
    isUrgent_ = true;
  }
  if ((header.flags & kContent) == 0) return;
  // A duplicate or out-of-order packet indicates loss, so it is acknowledged at once.
  isUrgent_ = isUrgent_ || header.epoch != incoming_.epoch() || header.number != incoming_.next();
  unacked_++;
  incoming_.Take(header.epoch, header.number, packet + sizeof(header), bytes - sizeof(header),
                 [this](const uint8_t* fragment, size_t length, uint16_t flags) { sink_->Arrived(fragment, length, flags); });
}

void Peer::Settle(uint64_t now) {
  Flush(now);
  if (isUrgent_ || unacked_ >= kMaxUnacked || (unacked_ > 0 && !answers_)) {
    SendBare(0);
  } else if (unacked_ > 0 && settleBy_ == UINT64_MAX) {
    settleBy_ = now + kMaxAckDelay;
  }
}

void Peer::Close() {
  if (unacked_ > 0) SendBare(0);
}

bool Peer::HoldBack(bool isBehind) {
  if (holdsBack_ == isBehind) return false;
  holdsBack_ = isBehind;
  isUrgent_ = isUrgent_ || !isBehind;
  return true;
}

uint64_t Peer::Due() const { return std::min({outgoing_.ExpiresAt(), FailsAt(), settleBy_, askAt_}); }

void Peer::Tick(uint64_t now) {
  if (now >= FailsAt()) GiveUp();
  if (outgoing_.Expire(now)) sink_->TimedOut();
  if (now >= settleBy_) {
    answers_ = false;
    SendBare(0);
  }
  if (now >= askAt_) Ask(now);
  Flush(now);
}

void Peer::Answered(uint64_t now) {
  isAsking_ = isHandshaking_ = false;
  asked_ = 0;
  if (outgoing_.IsHeldBack()) {
    waitsSince_ = now;
  } else {
    askAt_ = UINT64_MAX;
  }
}

void Peer::Ask(uint64_t now) {
  if (asked_ >= kMaxHandshakeProbes) isHandshaking_ = false;
  if (!isHandshaking_ && !outgoing_.IsHeldBack()) {
    askAt_ = UINT64_MAX;
    isAsking_ = false;
    asked_ = 0;
    return;
  }
  isAsking_ = true;
  asked_++;
  probe_++;
  SendBare(kAsks);
  askAt_ = now + askEvery_;
  askEvery_ = std::min(2 * askEvery_, kMaxProbeInterval);
}

void Peer::GiveUp() {
  if (outgoing_.empty()) return;
  epoch_++;
  for (uint64_t tag; outgoing_.GiveUp(&tag);) sink_->Failed(tag);
}

}  // namespace chorale::direct
