#include "knet_fragments.h"

#include <cstring>

namespace chorale {

namespace {

// The header of a DATA packet, as in core/totem/knet/packet.ts.
constexpr int32_t kHeaderBytes = 14;
constexpr uint8_t kVersion = 1;
constexpr uint8_t kData = 0;
constexpr int kFragmentsAt = 11;
constexpr int kFragmentAt = 12;
constexpr int kChannelAt = 13;
/** Runs leave this many large frames to the ring, which needs them to make progress. */
constexpr int32_t kReservedFrames = 64;

}  // namespace

bool ExtendRun(Arena& arena, Received* run, const Received& packet) {
  const int32_t payload = packet.length - kHeaderBytes;
  if (payload <= 0 || payload > run->fragmentBytes || packet.source != run->source) return false;
  const int32_t filled = run->length - kHeaderBytes;
  if (filled % run->fragmentBytes != 0 || run->length + payload > static_cast<int32_t>(kLargeFrameBytes)) return false;
  uint8_t* end = arena.Find(run->frame) + filled;
  const uint8_t* next = arena.Find(packet.frame);
  const int fragment = next[kFragmentAt], fragments = next[kFragmentsAt];
  const bool follows = std::memcmp(end, next, kFragmentAt) == 0 && end[kChannelAt] == next[kChannelAt] &&
                       fragment == end[kFragmentAt] + filled / run->fragmentBytes && fragment <= fragments;
  if (!follows || (payload != run->fragmentBytes && fragment != fragments)) return false;
  std::memmove(end + payload, end, kHeaderBytes);
  std::memcpy(end, next + kHeaderBytes, payload);
  run->length += payload;
  arena.Release(packet.frame);
  return true;
}

void BeginRun(Arena& arena, Received* packet) {
  const int32_t payload = packet->length - kHeaderBytes;
  if (payload <= 0) return;
  const uint8_t* first = arena.Find(packet->frame);
  const int fragment = first[kFragmentAt], fragments = first[kFragmentsAt];
  if (first[0] != kVersion || first[1] != kData || fragment < 1 || fragment >= fragments) return;
  // A message that fits a small frame is assembled in one.
  if (fragments * payload <= static_cast<int32_t>(arena.slotBytes) || arena.large.count() <= kReservedFrames) return;
  const int32_t frame = arena.large.Pop();
  if (frame == -1) return;
  uint8_t* run = arena.Find(frame);
  std::memcpy(run, first + kHeaderBytes, payload);
  std::memcpy(run + payload, first, kHeaderBytes);
  arena.Release(packet->frame);
  packet->frame = frame;
  packet->fragmentBytes = payload;
}

}  // namespace chorale
