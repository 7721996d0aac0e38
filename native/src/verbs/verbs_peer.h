#pragma once

#include <cstdint>

#include "verbs_abi.h"

namespace chorale {

/** Numbers that nodes are known by; a packet has room for these. */
constexpr uint32_t kPeersMost = 4096;

/**
 * The immediate data of each packet: who sends it, and which piece of a frame it is, as one that is longer than a packet leaves in several.
 * From the top bit: 12 bits of the sender's number, 8 of the frame's, 6 of the piece's, 6 of how many follow the first.
 */
struct Piece {
  uint32_t sender;
  uint8_t frame;
  uint8_t index;
  uint8_t last;

  static constexpr uint32_t kMost = 64;
  uint32_t Word() const { return sender << 20 | uint32_t{frame} << 12 | uint32_t{index} << 6 | last; }
  static Piece Of(uint32_t word) {
    return {word >> 20, static_cast<uint8_t>(word >> 12), static_cast<uint8_t>(word >> 6 & 63), static_cast<uint8_t>(word & 63)};
  }
};

/** Where a node is reached, as it says itself. */
struct VerbsPlace {
  verbs::Gid gid = {};
  uint16_t lid = 0;
  uint32_t queuePair = 0;
  uint32_t qkey = 0;
  /** Bytes of the longest packet it takes. */
  uint32_t packet = 0;
  /** The number by which it knows this node. */
  uint32_t number = 0;
};

/** Another node. */
struct VerbsPeer {
  explicit VerbsPeer(uint32_t itsNumber) : number(itsNumber) {}
  const uint32_t number;
  VerbsPlace place;
  /** Null while it cannot be sent to. */
  verbs::AddressHandle* address = nullptr;
  /** The network is being asked for the way there. */
  bool isLookedFor = false;
  /** When it was asked last, in nanoseconds; 0: it may be asked at once. */
  uint64_t askedAt = 0;
  /** From this time of the event loop on, in milliseconds, the next send replaces `address`. */
  uint64_t refreshAt = 0;
  /** The pieces of a frame that have come so far; frame -1 if there are none. */
  struct {
    int32_t frame = -1;
    uint32_t length = 0;
    uint8_t number = 0;
    uint8_t next = 0;
  } partial;
};

}  // namespace chorale
