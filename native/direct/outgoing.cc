#include "outgoing.h"

#include <algorithm>
#include <cstring>

namespace chorale::direct {

namespace {

/** Size of the retransmit buffer: about twenty maximum-size messages on Ethernet. A power of two. */
constexpr uint32_t kPackets = 1024;
constexpr double kInitialWindow = 32;
/** Receive buffers hold this many packets from every node at once. */
constexpr double kMinWindow = 8;
/** A packet counts as lost once this many later ones have arrived. */
constexpr uint32_t kOvertaken = 3;
/**
 * The retransmission timeout before the first round trip is measured, and its bounds. The minimum allows for a peer that waits for a
 * CPU.
 */
constexpr uint64_t kInitialRto = 10 * kMillisecond;
constexpr uint64_t kMinRto = 4 * kMillisecond;
constexpr uint64_t kMaxRto = 100 * kMillisecond;

}  // namespace

Outgoing::Outgoing(size_t packetBytes) : packetBytes_(packetBytes), packets_(kPackets) { Reset(); }

void Outgoing::Reset() {
  base_ = unsent_ = end_ = shrunkBefore_ = kFirstNumber;
  inFlight_ = lost_ = 0;
  room_ = kWindow;
  window_ = kInitialWindow;
  slowStartThreshold_ = kWindow;
  rto_ = kInitialRto;
}

bool Outgoing::Add(uint64_t tag, const uint8_t* bytes, size_t length) {
  const size_t limit = packetBytes_ - sizeof(Header) - sizeof(Fragment);
  if (end_ - base_ + length / limit + 1 > kPackets) return false;
  uint16_t flags = kFirst;
  do {
    Packet& packet = Open();
    const size_t part = std::min(length, packetBytes_ - packet.length - sizeof(Fragment));
    length -= part;
    const Fragment fragment = {static_cast<uint16_t>(part), static_cast<uint16_t>(flags | (length == 0 ? kLast : 0))};
    std::memcpy(packet.bytes.get() + packet.length, &fragment, sizeof(fragment));
    if (part > 0) std::memcpy(packet.bytes.get() + packet.length + sizeof(fragment), bytes, part);
    packet.length = static_cast<uint16_t>(packet.length + sizeof(fragment) + part);
    bytes += part;
    flags = 0;
  } while (length > 0);
  messages_.push({tag, end_ - 1});
  return true;
}

/** The packet that is being filled, or the next one. */
Outgoing::Packet& Outgoing::Open() {
  // A message is not fragmented just to fill a few bytes.
  constexpr size_t kWorthIt = 64;
  if (end_ != unsent_ && At(end_ - 1).length + sizeof(Fragment) + kWorthIt <= packetBytes_) return At(end_ - 1);
  Packet& packet = At(end_++);
  if (!packet.bytes && free_.empty()) packet.bytes.reset(new uint8_t[packetBytes_]);
  if (!packet.bytes) {
    packet.bytes = std::move(free_.back());
    free_.pop_back();
  }
  packet.length = sizeof(Header);
  packet.times = 0;
  packet.arrived = packet.isLost = false;
  return packet;
}

uint8_t* Outgoing::Take(uint64_t now, size_t* bytes, uint32_t* number) {
  if (inFlight_ >= static_cast<uint32_t>(window_)) return nullptr;
  uint32_t next = unsent_;
  if (lost_ > 0) {
    for (next = base_; !At(next).isLost;) next++;
    lost_--;
  } else if (unsent_ == end_ || !Before(unsent_, base_ + room_)) {
    return nullptr;
  } else {
    unsent_++;
  }
  Packet& packet = At(next);
  packet.isLost = false;
  packet.sentAt = now;
  packet.times++;
  if (inFlight_++ == 0) quietSince_ = now;
  *bytes = packet.length;
  *number = next;
  return packet.bytes.get();
}

bool Outgoing::Acknowledge(uint32_t next, uint64_t received, uint16_t room, uint64_t now) {
  if (Before(next, base_) || Before(unsent_, next)) return false;
  room_ = std::min<uint32_t>(room, kWindow);
  const uint32_t before = inFlight_ + lost_;
  uint64_t took = 0;
  const auto arrived = [&](Packet& packet) {
    if (packet.arrived) return;
    // Karn's algorithm: a retransmitted packet gives no round-trip sample.
    if (packet.times == 1) took = now - packet.sentAt;
    Arrived(&packet);
  };
  for (; base_ != next; base_++) arrived(At(base_));
  uint32_t highest = next;
  for (uint32_t number = next + 1; received != 0; received >>= 1, number++) {
    if ((received & 1) == 0) continue;
    if (!Before(number, unsent_)) break;
    arrived(At(number));
    highest = number;
  }
  if (took > 0) Measure(took);
  if (highest != next) FindLost(highest, now);
  if (inFlight_ + lost_ == before) return false;
  quietSince_ = now;
  return true;
}

void Outgoing::Arrived(Packet* packet) {
  packet->arrived = true;
  free_.push_back(std::move(packet->bytes));
  (packet->isLost ? lost_ : inFlight_)--;
  packet->isLost = false;
  window_ = std::min<double>(kWindow, window_ + (window_ < slowStartThreshold_ ? 1 : 1 / window_));
}

void Outgoing::FindLost(uint32_t highest, uint64_t now) {
  for (uint32_t number = base_; highest - number >= kOvertaken && Before(number, highest); number++) {
    Packet& packet = At(number);
    // Acknowledgements of earlier packets do not show that a fresh retransmission is lost.
    if (packet.arrived || packet.isLost || (packet.times > 1 && now - packet.sentAt < 2 * roundTrip_)) continue;
    Lose(&packet);
    Shrink(number);
  }
}

void Outgoing::Lose(Packet* packet) {
  packet->isLost = true;
  inFlight_--;
  lost_++;
}

void Outgoing::Shrink(uint32_t number) {
  if (Before(number, shrunkBefore_)) return;
  window_ = slowStartThreshold_ = std::max(kMinWindow, window_ / 2);
  shrunkBefore_ = unsent_;
}

void Outgoing::Measure(uint64_t took) {
  const uint64_t off = took > roundTrip_ ? took - roundTrip_ : roundTrip_ - took;
  variation_ = roundTrip_ == 0 ? took / 2 : variation_ - variation_ / 4 + off / 4;
  roundTrip_ = roundTrip_ == 0 ? took : roundTrip_ - roundTrip_ / 8 + took / 8;
  rto_ = std::clamp(roundTrip_ + 4 * variation_, kMinRto, kMaxRto);
}

uint64_t Outgoing::ExpiresAt() const { return inFlight_ == 0 ? UINT64_MAX : quietSince_ + rto_; }

bool Outgoing::Expire(uint64_t now) {
  if (now < ExpiresAt()) return false;
  for (uint32_t number = base_; number != unsent_; number++) {
    Packet& packet = At(number);
    if (!packet.arrived && !packet.isLost) Lose(&packet);
  }
  Shrink(base_);
  window_ = kMinWindow;
  rto_ = std::min(2 * rto_, kMaxRto);
  return true;
}

bool Outgoing::Delivered(uint64_t* tag) {
  if (messages_.empty() || !Before(messages_.front().last, base_)) return false;
  *tag = messages_.pop().tag;
  return true;
}

bool Outgoing::GiveUp(uint64_t* tag) {
  if (messages_.empty()) {
    Reset();
    return false;
  }
  *tag = messages_.pop().tag;
  return true;
}

}  // namespace chorale::direct
