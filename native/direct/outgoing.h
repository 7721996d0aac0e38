#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "packet.h"
#include "queue.h"

namespace chorale::direct {

/**
 * The send side of one stream. Fragments or packs messages into packets, keeps them until they are acknowledged, and retransmits lost
 * ones. The congestion window and the receiver's window limit the packets in flight.
 */
class Outgoing {
 public:
  /** `packetBytes` is the maximum packet size, including the header. */
  explicit Outgoing(size_t packetBytes);

  /** Returns false if the buffer is full. */
  bool Add(uint64_t tag, const uint8_t* bytes, size_t length);

  /** Returns the next packet to send, with room for its header; null if there is none. */
  uint8_t* Take(uint64_t now, size_t* bytes, uint32_t* number);

  /** Processes the acknowledgement in a peer's header. Returns true if it acknowledged a new packet. */
  bool Acknowledge(uint32_t next, uint64_t received, uint16_t room, uint64_t now);

  /** Pops the next fully acknowledged message; returns false if there is none. */
  bool Delivered(uint64_t* tag);

  /** Time at which the packets in flight count as lost and `Expire` must be called; UINT64_MAX if none is in flight. */
  uint64_t ExpiresAt() const;
  bool Expire(uint64_t now);

  /** Pops the next undelivered message. When none is left, resets the stream and returns false. */
  bool GiveUp(uint64_t* tag);

  bool empty() const { return base_ == end_; }
  /** Whether several maximum-size messages fit. */
  bool HasRoom() const { return end_ - base_ <= packets_.size() / 2; }
  /** Data is waiting, and the receiver's window is closed. */
  bool IsHeldBack() const { return !empty() && inFlight_ == 0 && lost_ == 0; }

 private:
  struct Packet {
    std::unique_ptr<uint8_t[]> bytes;
    uint64_t sentAt = 0;
    uint16_t length = 0;
    uint16_t times = 0;
    bool arrived = false;
    bool isLost = false;
  };
  struct Message {
    uint64_t tag;
    uint32_t last;
  };

  Packet& At(uint32_t number) { return packets_[number & (packets_.size() - 1)]; }
  Packet& Open();
  void Arrived(Packet* packet);
  void FindLost(uint32_t highest, uint64_t now);
  void Lose(Packet* packet);
  void Shrink(uint32_t number);
  void Measure(uint64_t took);
  void Reset();

  const size_t packetBytes_;
  std::vector<Packet> packets_;
  /** Free packet buffers, used as a stack because the last one freed is still in the CPU cache. */
  std::vector<std::unique_ptr<uint8_t[]>> free_;
  Queue<Message> messages_;
  /** The first unacknowledged, the first unsent and the first unused packet number. */
  uint32_t base_ = 0;
  uint32_t unsent_ = 0;
  uint32_t end_ = 0;
  uint32_t inFlight_ = 0;
  uint32_t lost_ = 0;
  uint32_t room_ = 0;
  /** The congestion window in packets. It grows by one per acknowledged packet up to the threshold, then by one per window. */
  double window_ = 0;
  double slowStartThreshold_ = 0;
  /** The window shrinks only once for all losses before this packet number. */
  uint32_t shrunkBefore_ = 0;
  uint64_t roundTrip_ = 0;
  uint64_t variation_ = 0;
  uint64_t rto_ = 0;
  uint64_t quietSince_ = 0;
};

}  // namespace chorale::direct
