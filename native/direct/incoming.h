#pragma once

#include <cstdint>
#include <vector>

#include "packet.h"

namespace chorale::direct {

/** Reorders the packets of one stream. */
class Incoming {
 public:
  /** Accepts a packet, and calls `fragment(bytes, length, flags)` for each fragment that is now in order. */
  template <typename Each>
  void Take(uint32_t epoch, uint32_t number, const uint8_t* fragments, size_t length, const Each& fragment) {
    if (!Accept(epoch, number, fragments, length)) return;
    for (Read(fragments, length, fragment); Advance();) Read(front().data(), front().size(), fragment);
  }

  uint32_t epoch() const { return epoch_; }
  uint32_t next() const { return next_; }
  uint64_t received() const;

 private:
  /** Returns true for the next packet in sequence. A later one within the window is buffered. */
  bool Accept(uint32_t epoch, uint32_t number, const uint8_t* fragments, size_t length);
  /** Moves past the packet just read. Returns true if the following one is buffered. */
  bool Advance();
  const std::vector<uint8_t>& front() const { return waiting_[next_ % kWindow]; }

  template <typename Each>
  static void Read(const uint8_t* fragments, size_t length, const Each& fragment);

  uint32_t epoch_ = 0;
  uint32_t next_ = kFirstNumber;
  /** An empty entry has not been received. */
  std::vector<std::vector<uint8_t>> waiting_;
  uint32_t waits_ = 0;
};

template <typename Each>
void Incoming::Read(const uint8_t* fragments, size_t length, const Each& fragment) {
  for (size_t at = 0; at + sizeof(Fragment) <= length;) {
    Fragment head;
    __builtin_memcpy(&head, fragments + at, sizeof(head));
    at += sizeof(head);
    if (head.bytes > length - at) return;
    fragment(fragments + at, size_t{head.bytes}, head.flags);
    at += head.bytes;
  }
}

}  // namespace chorale::direct
