#include "remote.h"

namespace chorale::direct {

namespace {

/** Consecutive timeouts before the next path is tried; a single loss may be chance. */
constexpr int kMaxTimeouts = 2;
constexpr int kMaxStrays = 3;
/** Longer than a packet is in flight. */
constexpr uint64_t kMaxTransitTime = 10 * kMillisecond;
constexpr uint64_t kRetryCard = 10'000 * kMillisecond;

}  // namespace

void Remote::ReceiveBy(size_t link, const Card* card, const uint8_t* bytes, size_t length, uint64_t now) {
  timeouts_ = 0;
  receivedAt_ = now;
  if (card != nullptr) receivedByCardAt_ = now;
  SelectPath(link, card);
  Reply reply;
  const int decrypted = Decrypt(bytes, length, &reply);
  if (!packetCipher_) return peer->Receive(bytes, length, now);
  SendNow(reply);
  if (decrypted > 0) peer->Receive(plaintext_.data(), static_cast<size_t>(decrypted), now);
}

/** A packet under a later key retires all earlier ones. The streams retransmit what was in flight under those. */
int Remote::Decrypt(const uint8_t* bytes, size_t length, Reply* reply) {
  if (plaintext_.size() < length) plaintext_.resize(length);
  for (auto later = laterCiphers_.begin(); later != laterCiphers_.end(); ++later) {
    const int decrypted = (*later)->Decrypt(bytes, length, plaintext_.data(), reply);
    if (decrypted == kForeign) continue;
    packetCipher_ = std::move(*later);
    laterCiphers_.erase(laterCiphers_.begin(), later + 1);
    SendFiller(packetCipher_.get());
    return decrypted;
  }
  return packetCipher_ ? packetCipher_->Decrypt(bytes, length, plaintext_.data(), reply) : kForeign;
}

void Remote::AddKey(std::unique_ptr<PacketCipher> packetCipher) {
  laterCiphers_.push_back(std::move(packetCipher));
  OfferKey();
}

void Remote::OfferKey() {
  for (const auto& later : laterCiphers_) SendFiller(later.get());
}

/** The peer verifies the session and ignores the packet, which is shorter than a header even in its encrypted form. */
void Remote::SendFiller(PacketCipher* packetCipher) {
  uint8_t zero = 0;
  const iovec part = {&zero, 1};
  Reply packet;
  packet.bytes = packetCipher->Encrypt(&part, 1, packet.data);
  SendNow(packet);
}

void Remote::SendNow(const Reply& packet) {
  if (packet.bytes == 0) return;
  Send(packet.data, packet.bytes);
  sockets_->Send();
}

/** Replies on the path that the peer's packet took, but prefers RDMA if both sides have a card. */
void Remote::SelectPath(size_t link, const Card* card) {
  if (card == nullptr && paths_[path_].card != nullptr) {
    // A few UDP packets may have been in flight. More of them, or one long after the last RDMA packet, mean that the peer has
    // abandoned its card.
    const bool isLate = receivedByCardAt_ > 0 && receivedAt_ - receivedByCardAt_ > kMaxTransitTime;
    if (!isLate && ++strays_ < kMaxStrays) return;
    retryCardAt_ = receivedAt_ + kRetryCard;
  }
  strays_ = 0;
  for (size_t path = 0; path < paths_.size(); path++) {
    const Path& one = paths_[path];
    const bool isReady = one.card != nullptr && one.target->address() != nullptr && receivedAt_ >= retryCardAt_;
    if (!isReady && (one.card != card || (card == nullptr && one.link != link))) continue;
    path_ = path;
    return;
  }
}

void Remote::Transmit(const uint8_t* packet, size_t bytes) {
  if (packetCipher_) {
    // The sockets flush their queue before all these buffers are in use.
    if (ciphertexts_.size() < Sockets::kMaxWaiting) ciphertexts_.emplace_back(new uint8_t[kMaxPacket + kCipherOverhead]);
    uint8_t* ciphertext = ciphertexts_[nextCiphertext_ % ciphertexts_.size()].get();
    nextCiphertext_ = (nextCiphertext_ + 1) % Sockets::kMaxWaiting;
    const iovec part = {const_cast<uint8_t*>(packet), bytes};
    bytes = packetCipher_->Encrypt(&part, 1, ciphertext);
    packet = ciphertext;
  }
  if (bytes > 0) Send(packet, bytes);
}

void Remote::Send(const uint8_t* packet, size_t bytes) {
  for (size_t tries = 0; tries < paths_.size(); tries++, path_ = (path_ + 1) % paths_.size()) {
    const Path& path = paths_[path_];
    if (path.card != nullptr && path.card->Send(*path.target, mark, packet, bytes)) return;
    if (path.card != nullptr) continue;
    sockets_->Queue(path.link, path.address, packet, bytes);
    return;
  }
}

void Remote::TimedOut() {
  if (++timeouts_ < kMaxTimeouts) return;
  timeouts_ = 0;
  if (paths_[path_].card != nullptr) retryCardAt_ = receivedAt_ + kRetryCard;
  path_ = (path_ + 1) % paths_.size();
}

void Remote::Arrived(const uint8_t* fragment, size_t bytes, uint16_t flags) {
  if ((flags & kFirst) != 0) message_.clear();
  // A correct peer never sends this; the message is dropped.
  if (((flags & kFirst) == 0 && !isIn_) || message_.size() + bytes > kMaxMessage) {
    isIn_ = false;
    return;
  }
  message_.insert(message_.end(), fragment, fragment + bytes);
  isIn_ = (flags & kLast) == 0;
  if (!isIn_) listener_->Message(node, &message_);
}

}  // namespace chorale::direct
