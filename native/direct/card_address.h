#pragma once

#include <cstdint>

namespace chorale::direct {

/** The address of an RDMA card, in wire format (little-endian). */
struct CardAddress {
  uint8_t gid[16];
  uint32_t queuePair;
  uint32_t qkey;
  uint16_t lid;
  /** Maximum packet size; 0 if there is no card. */
  uint16_t packet;
  uint32_t reserved;
};
static_assert(sizeof(CardAddress) == 32, "no gaps");

}  // namespace chorale::direct
