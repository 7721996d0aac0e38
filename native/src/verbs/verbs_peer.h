#pragma once

#include <cstdint>

#include "verbs_abi.h"

namespace chorale {

/** The range of peer numbers that fits a packet's immediate data. */
constexpr uint32_t kMaxPeers = 4096;

/**
 * The immediate data of each packet. A frame longer than the MTU is sent in fragments. From the top bit: 12 bits of sender number, 8
 * of frame number, 6 of fragment index, and 6 for the index of the last fragment.
 */
struct Fragment {
  uint32_t sender;
  uint8_t frame;
  uint8_t index;
  uint8_t last;

  static constexpr uint32_t kMax = 64;
  uint32_t Word() const { return sender << 20 | uint32_t{frame} << 12 | uint32_t{index} << 6 | last; }
  static Fragment Of(uint32_t word) {
    return {word >> 20, static_cast<uint8_t>(word >> 12), static_cast<uint8_t>(word >> 6 & 63), static_cast<uint8_t>(word & 63)};
  }
};

/** The RDMA address that a node has announced. */
struct VerbsAddress {
  verbs::Gid gid = {};
  uint16_t lid = 0;
  uint32_t queuePair = 0;
  uint32_t qkey = 0;
  /** The largest packet that the node accepts, in bytes. */
  uint32_t packet = 0;
  /** The number by which it knows this node. */
  uint32_t number = 0;
};

/** Another node. */
struct VerbsPeer {
  explicit VerbsPeer(uint32_t itsNumber) : number(itsNumber) {}
  const uint32_t number;
  VerbsAddress place;
  /** Null while it cannot be sent to. */
  verbs::AddressHandle* address = nullptr;
  /** The address handle is being resolved. */
  bool isResolving = false;
  /** Time of the last resolution in nanoseconds; 0 allows one at once. */
  uint64_t askedAt = 0;
  /** From this time of the event loop on, in milliseconds, the next send replaces `address`. */
  uint64_t refreshAt = 0;
  /** The frame being reassembled; `frame` is -1 if there is none. */
  struct {
    int32_t frame = -1;
    uint32_t length = 0;
    uint8_t number = 0;
    uint8_t next = 0;
  } partial;
};

}  // namespace chorale
