#include <netinet/udp.h>
#include <sys/socket.h>
#include <time.h>
// After time.h, which it needs.
#include <linux/errqueue.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "../process/priority_guard.h"
#include "../binding.h"
#include "knet_fragments.h"
#include "udp_buffers.h"

namespace chorale {

namespace {

/** Passes over one socket in one wake-up, so that datagrams that are only dropped do not hold up the loop. */
constexpr int kMaxPasses = 64;
/** After this many wake-ups, more has been read than the receive buffer held when the token arrived. */
constexpr int kMaxTokenWaits = 4;
/** In batches, and more than any receive buffer holds. The bound is needed because a flood may refill a socket forever. */
constexpr uint32_t kMaxDiscard = 1u << 11;

/** Returned in place of a frame: the packet yielded nothing to deliver. */
constexpr int32_t kNotDecrypted = -2;

/** The GRO segment size: the length of every datagram of a message but the last, which may be shorter. */
uint32_t SegmentOf(const mmsghdr& message) {
  for (const cmsghdr* control = CMSG_FIRSTHDR(&message.msg_hdr); control != nullptr;
       control = CMSG_NXTHDR(const_cast<msghdr*>(&message.msg_hdr), const_cast<cmsghdr*>(control))) {
    if (control->cmsg_level != SOL_UDP || control->cmsg_type != UDP_GRO) continue;
    int segment = 0;
    std::memcpy(&segment, CMSG_DATA(control), sizeof(segment));
    if (segment > 0) return static_cast<uint32_t>(segment);
  }
  return std::max(message.msg_len, 1u);
}

/** Whether an error queue entry is about the destination. EMSGSIZE is not. */
bool IsRefusal(const msghdr& report) {
  for (const cmsghdr* control = CMSG_FIRSTHDR(&report); control != nullptr;
       control = CMSG_NXTHDR(const_cast<msghdr*>(&report), const_cast<cmsghdr*>(control))) {
    if (control->cmsg_type != IP_RECVERR && control->cmsg_type != IPV6_RECVERR) continue;
    sock_extended_err error;
    std::memcpy(&error, CMSG_DATA(control), sizeof(error));
    return error.ee_errno != EMSGSIZE;
  }
  return false;
}

uint32_t DatagramsOf(const mmsghdr& message, uint32_t segment) {
  return std::max(1u, (message.msg_len + segment - 1) / segment);
}

}  // namespace

void UdpEndpoints::OnPoll(uv_poll_t* handle, int status, int) {
  // An error of the socket shows, and is counted, when it is read.
  auto* endpoints = static_cast<UdpEndpoints*>(handle->data);
  // libuv stops polling after an error.
  if (status < 0) uv_poll_start(handle, UV_READABLE, OnPoll);
  uv_metrics_t metrics;
  uv_metrics_info(endpoints->loop_, &metrics);
  if (metrics.loop_count == endpoints->drainedRound_) return;
  if (endpoints->Receive()) endpoints->drainedRound_ = metrics.loop_count;
}

/**
 * Called before the event loop blocks. While the ring has traffic, datagrams are awaited here, because an event loop iteration takes
 * longer than handling a token. Returns as soon as there is other work.
 */
void UdpEndpoints::WaitForRing() {
  for (const uint64_t until = uv_now(loop_) + kMaxLoopDelayMs; !closed_ && *expecting_ > 0 && uv_now(loop_) < until;) {
    uv_update_time(loop_);
    // The timeout is also 0 when libuv has watchers to add.
    const int timeout = uv_backend_timeout(loop_);
    if (timeout == 0) return;
    epoll_event events[kMaxEvents];
    const int ready = WaitForEvents(loop_, events, kMaxEvents, timeout);
    // The events are level-triggered, so the event loop still sees them.
    if (ready <= 0 || !AreOurs(events, ready)) return;
    Receive();
  }
}

/** Whether all events belong to these sockets. If libuv tags its events differently, the event loop handles them. */
bool UdpEndpoints::AreOurs(const epoll_event* events, int count) const {
  return std::all_of(events, events + count, [&](const epoll_event& event) {
    return std::any_of(sockets_.begin(), sockets_.end(),
                       [&](const auto& socket) { return socket->receives() && socket->fd == event.data.fd; });
  });
}

/** Delivers pending datagrams. Returns true if the sockets are drained. */
bool UdpEndpoints::Receive() {
  Count(kReceiveWakeups);

  bool tokensDrained = true;
  for (auto& socket : sockets_) {
    if (socket->role != Role::kToken) continue;
    bool empty = false;
    const int tokens = Read(*socket, tokens_ + tokenCount_, kTokenBatch - tokenCount_, &empty);
    tokenCount_ += tokens;
    tokensDrained = tokensDrained && empty;
  }

  bool dataDrained = true;
  int count = 0;
  for (auto& socket : sockets_) {
    if (socket->role != Role::kData) continue;
    bool empty = false;
    int limit = kFirstBatch;
    for (int pass = 0; pass < kMaxPasses && count < kMaxData && !empty; pass++) {
      const int got = Read(*socket, reading_->received, std::min(limit, kMaxData - count), &empty);
      count = Append(reading_->received, got, count);
      limit = kReceiveBatch;
    }
    dataDrained = dataDrained && empty;
  }
  // A token waits for the data sent before it, if need be until a later wake-up, but not for a flood that never ends.
  if (tokenCount_ == 0) tokenWaits_ = 0;
  if (dataDrained || ++tokenWaits_ > kMaxTokenWaits) {
    tokenWaits_ = 0;
    count = Append(tokens_, tokenCount_, count);
    tokenCount_ = 0;
  }
  if (count > 0) CallBack(onReceive_, count);
  // The receiver may have closed all this.
  return closed_ || (tokensDrained && dataDrained);
}

int UdpEndpoints::Append(const Received* from, int howMany, int count) {
  for (int i = 0; i < howMany; i++, count++) {
    frames_[count] = from[i].frame;
    lengths_[count] = from[i].length;
    origins_[count] = from[i].source;
    receivedOn_[count] = from[i].socket;
    fragmentBytes_[count] = from[i].fragmentBytes;
  }
  return count;
}

/** Reads up to `limit` messages into free frames. Returns the number of accepted frames. */
int UdpEndpoints::Read(UdpSocket& socket, Received* out, int limit, bool* drained) {
  if (limit <= 0) return 0;
  const int prepared = Prepare(socket, std::min(limit, kReceiveBatch));
  if (prepared == 0) {
    // Unread datagrams would wake the loop forever. The protocol requests a retransmission when it has room.
    *drained = Discard(socket, 1, kReceiveNoFrame);
    return 0;
  }
  int arrived;
  int refusals = 0;
  do {
    arrived = recvmmsg(socket.fd, reading_->messages, prepared, MSG_DONTWAIT | MSG_TRUNC, nullptr);
    // A pending ICMP error is returned before the queued datagrams.
  } while (arrived == -1 && (errno == EINTR || (socket.reportsRefusals && errno != EAGAIN && refusals++ < kMaxEvents)));
  *drained = arrived < prepared;
  if (arrived <= 0) {
    if (arrived == -1 && errno != EAGAIN && !socket.reportsRefusals) Count(kReceiveErrors);
    if (socket.reportsRefusals) ReadRefusals(socket);
    return 0;
  }
  arena_->small.Drop(arrived);
  return Accept(arrived, socket, out);
}

/** Counts ICMP errors (port or host unreachable) per destination. */
void UdpEndpoints::ReadRefusals(const UdpSocket& socket) {
  for (int i = 0; i < kReceiveBatch; i++) {
    Address to;
    alignas(cmsghdr) char control[256];
    msghdr header{};
    header.msg_name = &to.base;
    header.msg_namelen = sizeof(sockaddr_in6);
    header.msg_control = control;
    header.msg_controllen = sizeof(control);
    if (recvmsg(socket.fd, &header, MSG_ERRQUEUE | MSG_DONTWAIT) == -1) return;
    const int source = SourceOf(to);
    if (source == -1 || !IsRefusal(header)) continue;
    Count(kRefusals);
    refused_[source]++;
  }
}

/** Points the messages at the uppermost free frames, which stay on their stack. Returns how many messages. */
int UdpEndpoints::Prepare(const UdpSocket& socket, int limit) {
  Reading& reading = *reading_;
  limit = std::min(limit, arena_->small.count());
  const bool isEncrypted = keys_ && !keys_->none();
  for (int i = 0; i < limit; i++) {
    reading.small[i] = arena_->small.Peek(i);
    uint8_t* small = arena_->Find(reading.small[i]);
    if (small == nullptr) return i;
    reading.parts[i][0] = {small, arena_->slotBytes};
    reading.parts[i][1] = {reading.rest->data() + static_cast<size_t>(i) * kLargeFrameBytes,
                           kLargeFrameBytes - arena_->slotBytes};
    // An encrypted packet is received into the overflow region, and decrypted from there into its frame.
    if (isEncrypted) reading.parts[i][0] = {reading.parts[i][1].iov_base, kLargeFrameBytes};
    msghdr& header = reading.messages[i].msg_hdr;
    header.msg_iov = reading.parts[i];
    header.msg_iovlen = isEncrypted ? 1 : 2;
    header.msg_name = &reading.senders[i].base;
    header.msg_namelen = sizeof(sockaddr_in6);
    header.msg_control = socket.coalesces ? reading.control[i] : nullptr;
    header.msg_controllen = socket.coalesces ? sizeof(reading.control[i]) : 0;
    header.msg_flags = 0;
  }
  return limit;
}

/** Filters received messages: accepted frames go to `out`, the others back to their stacks. */
int UdpEndpoints::Accept(int arrived, const UdpSocket& socket, Received* out) {
  Reading& reading = *reading_;
  int taken = 0;
  for (int i = 0; i < arrived; i++) {
    const mmsghdr& message = reading.messages[i];
    const uint32_t segment = SegmentOf(message);
    const uint32_t datagrams = DatagramsOf(message, segment);
    reading.senders[i].length = message.msg_hdr.msg_namelen;
    const int source = SourceOf(reading.senders[i]);
    const bool isOwn = IsOwn(reading.senders[i]);
    if (source == -1 && !isOwn) suspects_.Unlisted(reading.senders[i], datagrams);
    if (isOwn) {
      Count(kReceiveOwn, datagrams);
    } else if (filter_ && source == -1) {
      Count(kReceiveUnlisted, datagrams);
    } else if (message.msg_len == 0) {
      Count(kReceiveEmpty);
    } else if ((message.msg_hdr.msg_flags & MSG_TRUNC) != 0) {
      // Unexpected: the buffers fit the largest possible datagram.
      Count(kReceiveErrors);
    } else {
      const Received like = {reading.small[i], 0, source, socket.index};
      // A card that coalesces may let a token overtake the data sent before it from another port.
      const bool unicast =
          socket.coalesces && !socket.onePort && reading.senders[i].port() == socket.local.port();
      if (unicast && datagrams == 1 && tokenCount_ < kTokenBatch) {
        tokenCount_ = Split(i, segment, like, tokens_, tokenCount_);
      } else {
        taken = Split(i, segment, like, out, taken);
      }
      continue;
    }
    arena_->small.Push(reading.small[i]);
  }
  return taken;
}

/**
 * Appends the datagrams of a message to the `taken` entries of `out`: the first in place if it fits the slot, the others copied. Returns
 * the new number of entries.
 */
int UdpEndpoints::Split(int message, uint32_t segment, const Received& like, Received* out, int taken) {
  const uint32_t total = reading_->messages[message].msg_len;
  const bool isEncrypted = reading_->messages[message].msg_hdr.msg_iovlen == 1;
  const bool joins = sockets_[static_cast<size_t>(like.socket)]->joinsFragments;
  bool inPlace = false;
  for (uint32_t at = 0, datagrams = 0; at < total; at += segment, datagrams++) {
    uint32_t length = std::min(segment, total - at);
    const bool first = at == 0 && length <= arena_->slotBytes;
    const int32_t own = first ? like.frame : -1;
    const int32_t frame = datagrams >= kMaxCoalesced ? -1
                          : isEncrypted                  ? Decrypt(message, at, &length, own, like)
                          : first                     ? own
                                                      : Place(message, at, length);
    if (frame == kNotDecrypted) continue;
    if (frame == -1) {
      Count(kReceiveNoFrame);
      continue;
    }
    inPlace = inPlace || first;
    Count(kReceivedDatagrams);
    Count(kReceivedBytes, length);
    Received packet = {frame, static_cast<int32_t>(length), like.source, like.socket};
    if (joins && taken > 0 && ExtendRun(*arena_, &out[taken - 1], packet)) continue;
    if (joins) BeginRun(*arena_, &packet);
    out[taken++] = packet;
  }
  if (!inPlace) arena_->small.Push(like.frame);
  return taken;
}

/** Copies `length` bytes at `offset` of a message to a frame of their own; -1 if none is free. */
int32_t UdpEndpoints::Place(int message, uint32_t offset, uint32_t length) {
  const int32_t frame = arena_->Take(length);
  uint8_t* to = arena_->Find(frame);
  if (to == nullptr) return -1;
  const iovec* parts = reading_->parts[message];
  if (offset < parts[0].iov_len) {
    const uint32_t part = std::min(length, static_cast<uint32_t>(parts[0].iov_len) - offset);
    std::memcpy(to, static_cast<const uint8_t*>(parts[0].iov_base) + offset, part);
    to += part;
    offset += part;
    length -= part;
  }
  std::memcpy(to, static_cast<const uint8_t*>(parts[1].iov_base) + (offset - parts[0].iov_len), length);
  return frame;
}

/**
 * Decrypts the packet at `offset` of a message into `own` or a free frame, and updates `length`. Returns the frame, -1 if none is
 * free, or kNotDecrypted.
 */
int32_t UdpEndpoints::Decrypt(int message, uint32_t offset, uint32_t* length, int32_t own, const Received& like) {
  const int32_t frame = own != -1 ? own : arena_->Take(*length);
  uint8_t* to = arena_->Find(frame);
  if (to == nullptr) return -1;
  const auto* ciphertext = static_cast<const uint8_t*>(reading_->parts[message][0].iov_base) + offset;
  Reply reply;
  const Address& sender = reading_->senders[message];
  const int decrypted = keys_->Decrypt(ciphertext, *length, to, &reply);
  if (reply.bytes > 0) SendReply(reply, sender, like.socket);
  if (decrypted > 0) {
    *length = static_cast<uint32_t>(decrypted);
    return frame;
  }
  if (decrypted == kRepeated) Count(kReceiveRepeated);
  if (decrypted == kForeign) {
    Count(kReceiveNotDecrypted);
    if (like.source != -1) suspects_.Undecryptable(sender, ciphertext, *length);
  }
  if (own == -1) arena_->Release(frame);
  return kNotDecrypted;
}

/** Sends to the port that every node listens on, from a socket that is bound to this node's own address. */
void UdpEndpoints::SendReply(const Reply& reply, const Address& sender, int socket) {
  const UdpSocket* from = sockets_[static_cast<size_t>(socket)].get();
  for (const auto& other : sockets_)
    if (other->role == Role::kToken) from = other.get();
  Address to = sender;
  (to.family() == AF_INET ? to.v4.sin_port : to.v6.sin6_port) = htons(from->local.port());
  const ssize_t sent = sendto(from->fd, reply.data, reply.bytes, MSG_DONTWAIT | MSG_NOSIGNAL, &to.base, to.length);
  if (sent == -1) CountSendError(errno, 1);
}

/** A copy of what this node sent itself: broadcasts come back, and multicasts on the loopback interface. */
bool UdpEndpoints::IsOwn(const Address& from) const {
  return own_.length != 0 && from.port() == own_.port() && SameHost(from, own_);
}

int UdpEndpoints::SourceOf(const Address& from) {
  if (lastSource_ < sources_.size() && SameHost(from, sources_[lastSource_])) return static_cast<int>(lastSource_);
  for (size_t i = 0; i < sources_.size(); i++) {
    if (!SameHost(from, sources_[i])) continue;
    lastSource_ = i;
    return static_cast<int>(i);
  }
  return -1;
}

/** Reads and throws away up to `batches` batches; counts their datagrams. True: nothing is left. */
bool UdpEndpoints::Discard(UdpSocket& socket, uint32_t batches, Counter counter) {
  Reading& reading = *reading_;
  for (uint32_t done = 0; done < batches; done++) {
    for (int i = 0; i < kReceiveBatch; i++) {
      reading.messages[i].msg_hdr = msghdr{};
      reading.messages[i].msg_hdr.msg_control = reading.control[i];
      reading.messages[i].msg_hdr.msg_controllen = sizeof(reading.control[i]);
    }
    const int arrived = recvmmsg(socket.fd, reading.messages, kReceiveBatch, MSG_DONTWAIT | MSG_TRUNC, nullptr);
    if (arrived == -1 && errno == EINTR) continue;
    for (int i = 0; i < arrived; i++)
      Count(counter, DatagramsOf(reading.messages[i], SegmentOf(reading.messages[i])));
    if (arrived < kReceiveBatch) return true;
  }
  return false;
}

double UdpEndpoints::DiscardPending() {
  const double before = counters_[kReceiveDiscarded];
  Count(kReceiveDiscarded, tokenCount_);
  for (int i = 0; i < tokenCount_; i++) arena_->Release(tokens_[i].frame);
  tokenCount_ = 0;
  for (auto& socket : sockets_)
    if (socket->receives()) Discard(*socket, kMaxDiscard, kReceiveDiscarded);
  return counters_[kReceiveDiscarded] - before;
}

}  // namespace chorale
