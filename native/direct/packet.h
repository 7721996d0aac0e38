#pragma once

#include <cstddef>
#include <cstdint>

namespace chorale::direct {

constexpr size_t kMaxMessage = 65536;

/** Larger packets gain nothing and cost memory. */
constexpr size_t kMaxPacket = 8960;
/** The header and the tag of a cipher session. */
constexpr size_t kCipherOverhead = 32;

constexpr uint64_t kMillisecond = 1'000'000;

/** The packet header. It is little-endian, the native order of both supported architectures. */
struct Header {
  /** XOR of both programs' incarnations, so that packets for a previous incarnation are rejected. */
  uint64_t pair;
  /** Selective acknowledgements: bit 0 is packet `next` + 1. */
  uint64_t received;
  /** Identifies the stream; each failure starts a new one. */
  uint32_t epoch;
  /** Sequence number within the stream. Unused in packets without content. */
  uint32_t number;
  /** The epoch of the peer's stream that is acknowledged, and its first missing packet. */
  uint32_t ackEpoch;
  uint32_t next;
  /** The receive window: the number of packets from `next` on that may be in flight. */
  uint16_t room;
  /** The last probe sent, and the last probe received. Probes show that the peer is alive when no acknowledgement is due. */
  uint16_t probe;
  uint16_t answer;
  uint16_t flags;
};
static_assert(sizeof(Header) == 40, "no gaps");

enum Flags : uint16_t {
  /** The packet has a sequence number, and message fragments after the header. */
  kContent = 1,
  /** To be answered at once. */
  kAsks = 2,
  /** The sender has the higher incarnation. This keeps a program from accepting its own reflected packet. */
  kFromHigher = 4,
};

/** Precedes each fragment. A message that fits a packet is one fragment. */
struct Fragment {
  uint16_t bytes;
  uint16_t flags;
};
enum FragmentFlags : uint16_t { kFirst = 1, kLast = 2 };

/** Sequence numbers start near the wraparound, so that every test and program exercises it. */
constexpr uint32_t kFirstNumber = UINT32_MAX - 99;

/** Whether number `a` comes before `b`. */
inline bool Before(uint32_t a, uint32_t b) { return static_cast<int32_t>(a - b) < 0; }

/**
 * A sender stops transmitting for kQuiet before it reports a failure, and a receiver that has not polled for kStale discards its
 * pending packets. So no message is delivered after it was reported as failed.
 */
constexpr uint64_t kQuiet = 300 * kMillisecond;
constexpr uint64_t kStale = 250 * kMillisecond;
/** Minimum time before a failure is reported. */
constexpr uint64_t kMinFailAfter = 500 * kMillisecond;

/** Maximum packets in flight per stream, and the size of the reorder buffer. A power of two. */
constexpr uint32_t kWindow = 256;

}  // namespace chorale::direct
