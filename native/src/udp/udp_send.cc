#include <netinet/udp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "udp_buffers.h"

namespace chorale {

namespace {

/** This much is sent before the next frame is encrypted, so that receivers decrypt in parallel. */
constexpr size_t kEncryptedBurstBytes = 58 * 1024;
/** Room for a burst, the rest of its last frame, and the largest packet. */
constexpr size_t kMaxEncryptedBytes = kEncryptedBurstBytes + 2 * kLargeFrameBytes;

bool RefusesSegmentation(int error) {
  return error == EINVAL || error == EIO || error == EMSGSIZE || error == EOPNOTSUPP || error == ENOPROTOOPT;
}

}  // namespace

/** Sends what the first `count` transmit entries describe, in their order to each destination. */
void UdpEndpoints::SendQueued(uint32_t count) {
  if (count > kMaxTransmit) {
    Count(kSendInvalid, count - kMaxTransmit);
    count = kMaxTransmit;
  }
  for (uint32_t from = 0; from < count;) {
    const uint32_t to = Prepare(from, count);
    SendRange(from, to);
    from = to;
  }
}

/** Resolves and encrypts the entries starting at `from`, as far as the buffer allows. Returns the index after the last one. */
uint32_t UdpEndpoints::Prepare(uint32_t from, uint32_t count) {
  Sending& sending = *sending_;
  const bool encrypts = keys_ && keys_->Overhead() > 0;
  if (encrypts && !sending.ciphertext) sending.ciphertext = Mapping::Create(kMaxEncryptedBytes);
  sending.first[from] = 0;
  size_t used = 0;
  size_t packets = 0;
  uint32_t to = from;
  for (; to < count; to++) {
    sending.first[to + 1] = sending.first[to];
    sending.bytes[to] = 0;
    if (encrypts && kMaxEncryptedBytes - used < kLargeFrameBytes + kMaxHead + keys_->Overhead()) break;
    // The fragments of a frame stay together, so that receivers can join them.
    if (used >= kEncryptedBurstBytes && transmit_[to * kTransmitFields + kOffset] == 0) break;
    if (!PointAt(to)) {
      Count(kSendInvalid);
    } else if (encrypts) {
      const uint32_t first = sending.first[to];
      sending.packets[packets++] = {sending.parts + first, sending.first[to + 1] - first, sending.ciphertext->data() + used, 0};
      used += sending.bytes[to] + keys_->Overhead();
    }
  }
  if (packets > 0) EncryptEntries(from, to, packets);
  return to;
}

/** Nothing JavaScript wrote is trusted: frame, length, destination and socket must exist. */
bool UdpEndpoints::PointAt(uint32_t index) {
  Sending& sending = *sending_;
  const int32_t* entry = transmit_ + index * kTransmitFields;
  const int64_t length = entry[kLength];
  const int64_t offset = entry[kOffset];
  const int32_t head = entry[kHead];
  if (head < 0 || head > static_cast<int32_t>(kMaxHead) || length < 0 || offset < 0 || length + head == 0) return false;
  uint32_t room = 0;
  uint8_t* bytes = length == 0 ? nullptr : arena_->Find(entry[kFrame], &room);
  if (length > 0 && (bytes == nullptr || offset + length > room)) return false;
  if (entry[kSocket] < 0 || static_cast<size_t>(entry[kSocket]) >= sockets_.size()) return false;
  const int32_t destination = entry[kDestination];
  if (destination != kAllPeers && (destination < 0 || static_cast<size_t>(destination) >= destinations_.size()))
    return false;
  uint32_t& end = sending.first[index + 1];
  if (head > 0) sending.parts[end++] = {heads_ + index * kMaxHead, static_cast<size_t>(head)};
  if (length > 0) sending.parts[end++] = {bytes + offset, static_cast<size_t>(length)};
  sending.bytes[index] = static_cast<size_t>(length + head);
  return true;
}

/** Replaces the parts of the valid entries with their encrypted packets. */
void UdpEndpoints::EncryptEntries(uint32_t from, uint32_t to, size_t packets) {
  Sending& sending = *sending_;
  keys_->EncryptBatch(sending.packets, packets);
  const Packet* packet = sending.packets;
  for (uint32_t i = from; i < to; i++) {
    sending.first[i + 1] = sending.first[i];
    if (sending.bytes[i] == 0) continue;
    sending.parts[sending.first[i + 1]++] = {packet->out, packet->bytes};
    sending.bytes[i] = packet++->bytes;
    if (sending.bytes[i] == 0) Count(kSendErrors);
  }
}

void UdpEndpoints::SendRange(uint32_t from, uint32_t to) {
  Destination* next = nullptr;
  const uint32_t served = ServeNext(from, to, &next);
  for (uint32_t at = from; at < to;) {
    if (sending_->bytes[at] == 0) {
      at++;
      continue;
    }
    const int32_t* entry = transmit_ + at * kTransmitFields;
    UdpSocket* socket = sockets_[entry[kSocket]].get();
    const uint32_t run = RunLength(at, to, *socket, [&](uint32_t i) {
      const int32_t* other = transmit_ + i * kTransmitFields;
      return other[kSocket] == entry[kSocket] && other[kDestination] == entry[kDestination];
    });
    // Destinations are served in token order.
    const size_t first = next == nullptr ? 0 : static_cast<size_t>(next - destinations_.data());
    for (size_t i = 0; i < destinations_.size(); i++) {
      Destination& destination = destinations_[(first + i) % destinations_.size()];
      if (Reaches(at, destination) && (&destination != next || at >= served)) QueueRun(socket, &destination, at, run);
    }
    at += run;
  }
  Submit();
}

/**
 * Serves the destination of the last unicast first. That is the next token holder, which gets the token and all multicasts before it,
 * and can work while the others are served. Returns the index up to which it was served; `from` if there is no such unicast.
 */
uint32_t UdpEndpoints::ServeNext(uint32_t from, uint32_t to, Destination** next) {
  uint32_t end = to;
  while (end > from && transmit_[(end - 1) * kTransmitFields + kDestination] == kAllPeers) end--;
  if (end < from + 2 || sending_->bytes[from] == 0 || sending_->bytes[end - 1] == 0) return from;
  Destination& destination = destinations_[transmit_[(end - 1) * kTransmitFields + kDestination]];
  if (!destination.inAll) return from;
  // One socket is used for all entries, because the network keeps the order of packets from one port.
  UdpSocket* socket = sockets_[transmit_[from * kTransmitFields + kSocket]].get();
  const auto reaches = [&](uint32_t i) { return Reaches(i, destination); };
  for (uint32_t at = from; at < end;) {
    const uint32_t run = reaches(at) ? RunLength(at, end, *socket, reaches) : 0;
    if (run > 0) QueueRun(socket, &destination, at, run);
    at += std::max(run, 1u);
  }
  *next = &destination;
  return end;
}

/** Whether a valid entry goes to `destination`. */
bool UdpEndpoints::Reaches(uint32_t index, const Destination& destination) const {
  if (sending_->bytes[index] == 0) return false;
  const int32_t to = transmit_[index * kTransmitFields + kDestination];
  return to == kAllPeers ? destination.inAll : &destinations_[to] == &destination;
}

/** How many entries from `at` on can leave as one burst: all of them `alike`, of one length, a shorter one last. */
template <typename Alike>
uint32_t UdpEndpoints::RunLength(uint32_t at, uint32_t to, UdpSocket& socket, Alike alike) const {
  const size_t segment = sending_->bytes[at];
  if (segment > socket.maxSegment || !socket.Segments()) return 1;
  size_t bytes = segment;
  uint32_t run = 1;
  while (at + run < to && run < kMaxSegments && alike(at + run)) {
    const size_t next = sending_->bytes[at + run];
    if (next == 0 || next > segment || bytes + next > kMaxSegmentedBytes) break;
    bytes += next;
    run++;
    if (next < segment) break;
  }
  return run;
}

void UdpEndpoints::QueueRun(UdpSocket* socket, Destination* destination, uint32_t at, uint32_t frames) {
  // The kernel may have refused since the run was measured.
  if (frames == 1 || socket->Segments()) return QueueMessage(socket, destination, at, frames);
  for (uint32_t i = 0; i < frames; i++) QueueMessage(socket, destination, at + i, 1);
}

void UdpEndpoints::QueueMessage(UdpSocket* socket, Destination* destination, uint32_t at, uint32_t frames) {
  Sending& sending = *sending_;
  if (sending.count == kSendBatch || (sending.count > 0 && sending.socket != socket)) Submit();
  sending.socket = socket;
  sending.entries[sending.count] = at;
  sending.runs[sending.count] = frames;
  msghdr& header = sending.messages[sending.count].msg_hdr;
  header = msghdr{};
  header.msg_name = &destination->address.base;
  header.msg_namelen = destination->address.length;
  header.msg_iov = &sending.parts[sending.first[at]];
  header.msg_iovlen = sending.first[at + frames] - sending.first[at];
  if (frames > 1) {
    header.msg_control = sending.control[sending.count];
    header.msg_controllen = sizeof(sending.control[0]);
    cmsghdr* control = CMSG_FIRSTHDR(&header);
    control->cmsg_level = SOL_UDP;
    control->cmsg_type = UDP_SEGMENT;
    control->cmsg_len = CMSG_LEN(sizeof(uint16_t));
    const uint16_t segment = static_cast<uint16_t>(sending.bytes[at]);
    std::memcpy(CMSG_DATA(control), &segment, sizeof(segment));
  }
  sending.count++;
}

void UdpEndpoints::Submit() {
  Sending& sending = *sending_;
  bool wasReported = false;
  for (int done = 0; done < sending.count;) {
    const int sent =
        sendmmsg(sending.socket->fd, sending.messages + done, sending.count - done, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent > 0) {
      for (int i = done; i < done + sent; i++) {
        Count(kSentDatagrams, sending.runs[i]);
        Count(kSentBytes, sending.messages[i].msg_len);
      }
      done += sent;
      wasReported = false;
      continue;
    }
    const int error = errno;
    if (error == EINTR) continue;
    // The error may belong to an earlier datagram (IP_RECVERR), so retry once.
    if (sending.socket->reportsRefusals && !wasReported) {
      wasReported = true;
      continue;
    }
    wasReported = false;
    const int refused = done++;
    if (sending.runs[refused] > 1 && RefusesSegmentation(error)) {
      sending.socket->RefusedToSegment();
      SendUnsegmented(refused);
    } else {
      CountSendError(error, sending.runs[refused]);
    }
  }
  sending.count = 0;
}

/** A burst that the interface would not segment leaves datagram by datagram. */
void UdpEndpoints::SendUnsegmented(int message) {
  Sending& sending = *sending_;
  const uint32_t from = sending.entries[message];
  for (uint32_t at = from; at < from + sending.runs[message]; at++) {
    msghdr single{};
    single.msg_name = sending.messages[message].msg_hdr.msg_name;
    single.msg_namelen = sending.messages[message].msg_hdr.msg_namelen;
    single.msg_iov = &sending.parts[sending.first[at]];
    single.msg_iovlen = sending.first[at + 1] - sending.first[at];
    const ssize_t sent = sendmsg(sending.socket->fd, &single, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent == -1) {
      CountSendError(errno, 1);
    } else {
      Count(kSentDatagrams);
      Count(kSentBytes, static_cast<double>(sent));
    }
  }
}

void UdpEndpoints::CountSendError(int error, size_t datagrams) {
  const double by = static_cast<double>(datagrams);
  switch (error) {
    case EAGAIN:
    case ENOBUFS:
    case ENOMEM:
      return Count(kSendBufferFull, by);
    case ENETUNREACH:
    case EHOSTUNREACH:
    case ENETDOWN:
    case EHOSTDOWN:
    case EADDRNOTAVAIL:
    case ECONNREFUSED:
      return Count(kSendUnreachable, by);
    case EPERM:
    case EACCES:
      return Count(kSendForbidden, by);
    case EMSGSIZE:
      return Count(kSendTooLong, by);
    default:
      return Count(kSendErrors, by);
  }
}

}  // namespace chorale
