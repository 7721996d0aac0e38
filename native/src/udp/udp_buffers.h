#pragma once

#include <sys/socket.h>

#include "udp.h"

namespace chorale {

/**
 * The arguments of one recvmmsg. Each message goes to a small slot, and its overflow to a region of `rest`. Overflow is the part of a
 * datagram beyond the slot size, and all of a coalesced burst after its first datagram.
 */
struct UdpEndpoints::Reading {
  mmsghdr messages[kReceiveBatch];
  iovec parts[kReceiveBatch][2];
  alignas(cmsghdr) char control[kReceiveBatch][CMSG_SPACE(sizeof(int))];
  Address senders[kReceiveBatch];
  int32_t small[kReceiveBatch];
  /** kLargeFrameBytes per message; pages are faulted in on demand. */
  std::shared_ptr<Mapping> rest;
  Received received[kReceiveBatch * kMaxCoalesced];
};

/** The arguments of one sendmmsg. A message is one datagram, or a run of equal-length ones for GSO. */
struct UdpEndpoints::Sending {
  mmsghdr messages[kSendBatch];
  alignas(cmsghdr) char control[kSendBatch][CMSG_SPACE(sizeof(uint16_t))];
  /** The first entry of each message, and how many it has. */
  uint32_t entries[kSendBatch];
  uint32_t runs[kSendBatch];
  /** The parts of an entry are parts[first[entry]] up to, but excluding, parts[first[entry + 1]]. */
  iovec parts[2 * kMaxTransmit];
  uint32_t first[kMaxTransmit + 1];
  /** The total length of each entry; 0 if it is invalid. */
  size_t bytes[kMaxTransmit];
  /** Holds encrypted packets until they are sent; null without keys. */
  std::shared_ptr<Mapping> ciphertext;
  Packet packets[kMaxTransmit];
  UdpSocket* socket = nullptr;
  int count = 0;
};

}  // namespace chorale
