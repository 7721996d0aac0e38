#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "address.h"

namespace chorale {

/** A host whose packets cannot be decrypted, or whose address is not a configured one. */
struct SuspectSender {
  /** Empty: all unlisted hosts for which there was no room. */
  Address address;
  bool isListed;
  double packets;
  /** The first packet of a listed host, so that another key can be tried on it. */
  std::vector<uint8_t> sample;
};

/** Collects suspect senders between two polls, in bounded memory: anybody can send packets. */
class SuspectSenders {
 public:
  void Unlisted(const Address& from, uint32_t packets) {
    SuspectSender* known = Find(from, false);
    if (known == nullptr && unlisted_ == kMaxUnlisted) {
      overflow_ += packets;
    } else if (known == nullptr) {
      unlisted_++;
      senders_.push_back({from, false, static_cast<double>(packets), {}});
    } else {
      known->packets += packets;
    }
  }

  void Undecryptable(const Address& from, const uint8_t* packet, size_t bytes) {
    if (SuspectSender* known = Find(from, true)) known->packets++;
    else senders_.push_back({from, true, 1, {packet, packet + bytes}});
  }

  std::vector<SuspectSender> Take() {
    if (overflow_ > 0) senders_.push_back({Address(), false, overflow_, {}});
    unlisted_ = 0;
    overflow_ = 0;
    return std::exchange(senders_, {});
  }

 private:
  static constexpr size_t kMaxUnlisted = 16;

  SuspectSender* Find(const Address& from, bool isListed) {
    const auto found = std::find_if(senders_.begin(), senders_.end(), [&](const SuspectSender& sender) {
      return sender.isListed == isListed && SameHost(sender.address, from);
    });
    return found == senders_.end() ? nullptr : &*found;
  }

  std::vector<SuspectSender> senders_;
  size_t unlisted_ = 0;
  double overflow_ = 0;
};

}  // namespace chorale
