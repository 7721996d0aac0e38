#include "incoming.h"

namespace chorale::direct {

bool Incoming::Accept(uint32_t epoch, uint32_t number, const uint8_t* fragments, size_t length) {
  if (epoch != epoch_) {
    if (Before(epoch, epoch_)) return false;
    // A new epoch: the peer has abandoned the previous stream.
    epoch_ = epoch;
    next_ = kFirstNumber;
    for (auto& packet : waiting_) packet.clear();
    waits_ = 0;
  }
  if (number == next_) return true;
  if (length == 0 || Before(number, next_) || number - next_ >= kWindow) return false;
  if (waiting_.empty()) waiting_.resize(kWindow);
  auto& place = waiting_[number % kWindow];
  if (!place.empty()) return false;
  place.assign(fragments, fragments + length);
  waits_++;
  return false;
}

bool Incoming::Advance() {
  if (waits_ > 0 && !front().empty()) {
    waiting_[next_ % kWindow].clear();
    waits_--;
  }
  next_++;
  return waits_ > 0 && !front().empty();
}

uint64_t Incoming::received() const {
  if (waits_ == 0) return 0;
  uint64_t bits = 0;
  for (uint32_t i = 0; i < 64; i++) bits |= uint64_t{!waiting_[(next_ + 1 + i) % kWindow].empty()} << i;
  return bits;
}

}  // namespace chorale::direct
