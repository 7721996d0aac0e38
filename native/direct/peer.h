#pragma once

#include <cstdint>

#include "incoming.h"
#include "outgoing.h"
#include "packet.h"

namespace chorale::direct {

/** Receives a Peer's outgoing packets and events. */
class PeerSink {
 public:
  virtual ~PeerSink() = default;
  /** Sends a packet, or drops it. The buffer stays valid until the next call into the Peer. */
  virtual void Transmit(const uint8_t* packet, size_t bytes) = 0;
  /** A retransmission timeout has expired: another path should be tried, if there is one. */
  virtual void TimedOut() = 0;
  /** The next fragment of a message, in order. `flags` are FragmentFlags. */
  virtual void Arrived(const uint8_t* fragment, size_t bytes, uint16_t flags) = 0;
  /** Exactly one of these two is called for each message, in message order. */
  virtual void Delivered(uint64_t tag) = 0;
  virtual void Failed(uint64_t tag) = 0;
};

struct PeerOptions {
  /** Random incarnation numbers of this program and of the peer. */
  uint64_t own;
  uint64_t other;
  /** Maximum packet size that fits one datagram on the path. */
  size_t packetBytes;
  /** Messages fail after this many nanoseconds without progress. */
  uint64_t failAfter;
};

/**
 * Reliable messaging with one peer in both directions, over packets that may be lost, duplicated and reordered. Pure: the caller
 * supplies packets and the time in nanoseconds.
 *
 * Call `Flush` after adding messages, `Settle` after all pending packets have been received and the program's replies added, and
 * `Tick` at the time that `Due` returns.
 */
class Peer {
 public:
  Peer(const PeerOptions& options, PeerSink* sink, uint64_t now);

  /** Returns false if the buffer is full; `HasRoomAgain` shows when to retry. */
  bool Send(uint64_t tag, const uint8_t* bytes, size_t length, uint64_t now);
  void Flush(uint64_t now);

  void Receive(const uint8_t* packet, size_t bytes, uint64_t now);
  void Settle(uint64_t now);
  /** Closes the receive window while the program is behind with reading. Returns true if the state changed. */
  bool HoldBack(bool isBehind);

  uint64_t Due() const;
  void Tick(uint64_t now);

  /** Fails all undelivered messages. Later ones start a new stream. */
  void GiveUp();

  /** Sends a final acknowledgement. */
  void Close();

  /** Returns true once when there is room again after `Send` has failed. */
  bool HasRoomAgain();

 private:
  void Transmit(uint8_t* packet, size_t bytes, uint16_t flags, uint32_t number);
  void SendBare(uint16_t flags);
  void Ask(uint64_t now);
  void Answered(uint64_t now);
  bool HasTime(uint64_t now) const;
  uint64_t FailsAt() const;

  const PeerOptions options_;
  PeerSink* const sink_;
  Outgoing outgoing_;
  Incoming incoming_;
  uint32_t epoch_ = 1;
  /** Time of the last progress while messages are undelivered. */
  uint64_t waitsSince_ = 0;
  bool wasFull_ = false;
  bool holdsBack_ = false;

  /** Unacknowledged packets, and whether the acknowledgement must leave at once. */
  uint32_t unacked_ = 0;
  bool isUrgent_ = false;
  /** Traffic is request/reply, so acknowledgements are piggybacked on the replies. */
  bool answers_ = false;
  uint64_t settleBy_ = UINT64_MAX;

  uint16_t probe_ = 0;
  uint16_t lastPeerProbe_ = 0;
  bool isAsking_ = false;
  /** True until the peer's first answer. */
  bool isHandshaking_ = true;
  uint64_t askAt_;
  uint64_t askEvery_;
  /** Probes since the last answer. */
  uint32_t asked_ = 0;
  /** A packet without content. */
  uint8_t bare_[sizeof(Header)];
};

}  // namespace chorale::direct
