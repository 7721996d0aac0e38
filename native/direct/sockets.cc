#include "sockets.h"

#include <netinet/ip.h>
#include <netinet/udp.h>
#include <sys/uio.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace chorale::direct {

namespace {

constexpr size_t kBatch = 16;
constexpr size_t kMaxPasses = 16;
/** A GSO burst must fit one UDP datagram. */
constexpr size_t kMaxBurst = 65000;
constexpr size_t kMaxSegments = 64;
constexpr int kBufferBytes = 4 << 20;
/** The kernel rounds this up to one clock tick, which is 1 to 10 ms. */
constexpr timeval kMaxAwait = {0, 1000};
constexpr int kIpv4Bytes = 28;
constexpr int kIpv6Bytes = 48;
constexpr int kDefaultMtu = 1500;

void SetOption(int fd, int level, int name, int value) { setsockopt(fd, level, name, &value, sizeof(value)); }

/** The GRO segment size: the length of every datagram of a burst but the last. */
size_t SegmentOf(const mmsghdr& message) {
  for (cmsghdr* control = CMSG_FIRSTHDR(&message.msg_hdr); control != nullptr;
       control = CMSG_NXTHDR(const_cast<msghdr*>(&message.msg_hdr), control)) {
    int segment = 0;
    if (control->cmsg_level != SOL_UDP || control->cmsg_type != UDP_GRO) continue;
    std::memcpy(&segment, CMSG_DATA(control), sizeof(segment));
    if (segment > 0) return static_cast<size_t>(segment);
  }
  return std::max<size_t>(message.msg_len, 1);
}

}  // namespace

/** Receive buffers. Their pages are touched only when a burst needs them. */
struct Sockets::Reading {
  Reading() : bytes(new uint8_t[kBatch * 65536]) {
    for (size_t i = 0; i < kBatch; i++) {
      parts[i] = {bytes.get() + i * 65536, 65536};
      messages[i].msg_hdr.msg_iov = &parts[i];
      messages[i].msg_hdr.msg_iovlen = 1;
      messages[i].msg_hdr.msg_name = &from[i].base;
      messages[i].msg_hdr.msg_control = control[i];
      Prepare(i);
    }
  }
  void Prepare(size_t i) {
    messages[i].msg_hdr.msg_namelen = sizeof(sockaddr_in6);
    messages[i].msg_hdr.msg_controllen = sizeof(control[i]);
  }

  std::unique_ptr<uint8_t[]> bytes;
  mmsghdr messages[kBatch] = {};
  iovec parts[kBatch];
  Address from[kBatch];
  alignas(cmsghdr) char control[kBatch][CMSG_SPACE(sizeof(int))];
};

Sockets::Sockets() : reading_(std::make_shared<Reading>()), awaited_(std::make_shared<Reading>()) { waiting_.reserve(kMaxWaiting); }

bool Sockets::Open(const std::vector<Address>& addresses, uint16_t port, std::string* error) {
  for (const Address& address : addresses) {
    auto socket = std::make_unique<Socket>();
    socket->bound = address;
    (address.family() == AF_INET ? socket->bound.v4.sin_port : socket->bound.v6.sin6_port) = htons(port);
    socket->fd.Reset(::socket(address.family(), SOCK_DGRAM | SOCK_CLOEXEC, 0));
    if (socket->fd < 0 || bind(socket->fd, &socket->bound.base, socket->bound.length) != 0) {
      *error = address.Text() + (port == 0 ? "" : " port " + std::to_string(port)) + ": " + std::strerror(errno);
      return false;
    }
    getsockname(socket->fd, &socket->bound.base, &socket->bound.length);
    SetOption(socket->fd, SOL_SOCKET, SO_RCVBUF, kBufferBytes);
    SetOption(socket->fd, SOL_SOCKET, SO_RCVBUFFORCE, kBufferBytes);
    SetOption(socket->fd, SOL_SOCKET, SO_SNDBUF, kBufferBytes);
    SetOption(socket->fd, SOL_UDP, UDP_GRO, 1);
    setsockopt(socket->fd, SOL_SOCKET, SO_RCVTIMEO, &kMaxAwait, sizeof(kMaxAwait));
    // Allows IP fragmentation, so that a path MTU below the interface's does not drop packets.
    if (address.family() == AF_INET) SetOption(socket->fd, IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DONT);
    sockets_.push_back(std::move(socket));
  }
  return true;
}

int Sockets::Read(const Socket& socket) {
  const int arrived = recvmmsg(socket.fd, reading_->messages, kBatch, MSG_DONTWAIT, nullptr);
  return std::max(arrived, 0);
}

bool Sockets::Receive(Receiver* receiver) {
  bool any = false;
  for (size_t link = 0; link < sockets_.size(); link++) {
    int arrived = static_cast<int>(kBatch);
    for (size_t pass = 0; pass < kMaxPasses && arrived == static_cast<int>(kBatch); pass++) {
      arrived = Read(*sockets_[link]);
      Deliver(reading_.get(), link, arrived, receiver);
      any = any || arrived > 0;
    }
  }
  return any;
}

void Sockets::Deliver(Reading* reading, size_t link, int arrived, Receiver* receiver) {
  for (size_t i = 0; i < static_cast<size_t>(arrived); i++) {
    const mmsghdr& message = reading->messages[i];
    reading->from[i].length = message.msg_hdr.msg_namelen;
    const uint8_t* bytes = reading->bytes.get() + 65536 * i;
    const size_t segment = SegmentOf(message);
    for (size_t at = 0; at < message.msg_len; at += segment)
      receiver->Received(link, reading->from[i], bytes + at, std::min(segment, message.msg_len - at));
    reading->Prepare(i);
  }
}

bool Sockets::Await() {
  const ssize_t length = recvmsg(sockets_[0]->fd, &awaited_->messages[0].msg_hdr, 0);
  awaited_->messages[0].msg_len = static_cast<unsigned>(std::max<ssize_t>(length, 0));
  return length > 0;
}

void Sockets::TakeAwaited(Receiver* receiver) { Deliver(awaited_.get(), 0, 1, receiver); }

void Sockets::Discard() {
  for (const auto& socket : sockets_) {
    int arrived = static_cast<int>(kBatch);
    // Bounded, because a flood could refill the buffer forever.
    for (size_t pass = 0; pass < 64 * kMaxPasses && arrived > 0; pass++) {
      arrived = Read(*socket);
      for (int i = 0; i < arrived; i++) reading_->Prepare(static_cast<size_t>(i));
    }
  }
}

void Sockets::Queue(size_t link, const Address& to, const uint8_t* bytes, size_t length) {
  waiting_.push_back({link, &to, {const_cast<uint8_t*>(bytes), length}});
  if (waiting_.size() == kMaxWaiting) Send();
}

void Sockets::Send() {
  for (size_t first = 0; first < waiting_.size();) {
    const size_t count = sockets_[waiting_[first].link]->sendsBursts ? RunFrom(first) : 1;
    SendRun(first, count);
    first += count;
  }
  waiting_.clear();
}

/** The number of queued datagrams that can leave as one GSO burst: same destination and length, except for a shorter last one. */
size_t Sockets::RunFrom(size_t first) const {
  const Waiting& one = waiting_[first];
  const size_t limit = std::min(kMaxSegments, kMaxBurst / one.part.iov_len);
  size_t count = 1;
  for (; count < limit && first + count < waiting_.size(); count++) {
    const Waiting& next = waiting_[first + count];
    if (next.link != one.link || next.to != one.to || next.part.iov_len > one.part.iov_len) break;
    if (next.part.iov_len < one.part.iov_len) return count + 1;
  }
  return std::max<size_t>(count, 1);
}

void Sockets::SendRun(size_t first, size_t count) {
  const Waiting& one = waiting_[first];
  Socket& socket = *sockets_[one.link];
  // A packet that cannot be sent now is dropped, and retransmitted later.
  if (count == 1) {
    (void)!sendto(socket.fd, one.part.iov_base, one.part.iov_len, MSG_DONTWAIT | MSG_NOSIGNAL, &one.to->base, one.to->length);
    return;
  }
  iovec parts[kMaxSegments];
  for (size_t i = 0; i < count; i++) parts[i] = waiting_[first + i].part;
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(uint16_t))] = {};
  msghdr message = {};
  message.msg_name = const_cast<sockaddr*>(&one.to->base);
  message.msg_namelen = one.to->length;
  message.msg_iov = parts;
  message.msg_iovlen = count;
  message.msg_control = control;
  message.msg_controllen = sizeof(control);
  cmsghdr* segment = CMSG_FIRSTHDR(&message);
  segment->cmsg_level = SOL_UDP;
  segment->cmsg_type = UDP_SEGMENT;
  segment->cmsg_len = CMSG_LEN(sizeof(uint16_t));
  const uint16_t bytes = static_cast<uint16_t>(one.part.iov_len);
  std::memcpy(CMSG_DATA(segment), &bytes, sizeof(bytes));
  if (sendmsg(socket.fd, &message, MSG_DONTWAIT | MSG_NOSIGNAL) >= 0 || errno == EAGAIN || errno == ENOBUFS) return;
  // The interface does not support GSO, or its MTU has shrunk.
  socket.sendsBursts = errno != EIO && errno != EINVAL;
  for (size_t i = first; i < first + count; i++) SendRun(i, 1);
}

size_t MaxDatagramBytes(const Address& from, const Address& to) {
  const OwnedFd fd(socket(to.family(), SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const bool v4 = to.family() == AF_INET;
  int mtu = 0;
  socklen_t length = sizeof(mtu);
  Address local = from;
  (v4 ? local.v4.sin_port : local.v6.sin6_port) = 0;
  const bool known = bind(fd, &local.base, local.length) == 0 && connect(fd, &to.base, to.length) == 0 &&
                     getsockopt(fd, v4 ? static_cast<int>(IPPROTO_IP) : static_cast<int>(IPPROTO_IPV6), v4 ? IP_MTU : IPV6_MTU, &mtu, &length) == 0;
  return static_cast<size_t>((known && mtu >= 576 ? mtu : kDefaultMtu) - (v4 ? kIpv4Bytes : kIpv6Bytes));
}

}  // namespace chorale::direct
