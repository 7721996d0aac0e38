#pragma once

#include <algorithm>
#include <memory>
#include <vector>

#include "../src/crypto/packet_cipher.h"
#include "card.h"
#include "peer.h"
#include "sockets.h"

namespace chorale::direct {

/** Receives the messages and delivery results of all peers. */
class Listener {
 public:
  virtual ~Listener() = default;
  /** A complete message. The listener may take its buffer. */
  virtual void Message(uint32_t node, std::vector<uint8_t>* bytes) = 0;
  virtual void Completed(uint32_t node, uint64_t tag, bool isDelivered) = 0;
};

/** A remote program: its message streams, encryption and network paths. */
class Remote : public PeerSink {
 public:
  struct Path {
    size_t link;
    Address address;
    /** Both are set for RDMA, neither for UDP. */
    Card* card = nullptr;
    std::shared_ptr<CardTarget> target = nullptr;
  };

  Remote(uint32_t node, std::vector<Path> paths, std::unique_ptr<PacketCipher> packetCipher, Sockets* sockets, Listener* listener)
      : node(node), paths_(std::move(paths)), packetCipher_(std::move(packetCipher)), sockets_(sockets), listener_(listener) {}

  void Begin(const PeerOptions& options, uint64_t now) {
    mark = static_cast<uint32_t>(options.own ^ options.other);
    peer = std::make_unique<Peer>(options, this, now);
  }
  bool UsesCard() const { return paths_[path_].card != nullptr && paths_[path_].target->address() != nullptr; }
  bool IsAt(const Address& address) const {
    return std::any_of(paths_.begin(), paths_.end(), [&](const Path& path) {
      return path.address.port() == address.port() && SameHost(path.address, address);
    });
  }
  /** A datagram from one of its addresses. */
  void Receive(size_t link, const uint8_t* bytes, size_t length, uint64_t now) { ReceiveBy(link, nullptr, bytes, length, now); }
  void Receive(const Card* card, const uint8_t* bytes, size_t length, uint64_t now) { ReceiveBy(0, card, bytes, length, now); }

  /** The current key stays in use until a packet shows that the peer has a later one. */
  void AddKey(std::unique_ptr<PacketCipher> packetCipher);
  /** Shows the peer that this program has a later key, if it has one. */
  void OfferKey();

  void Transmit(const uint8_t* packet, size_t bytes) override;
  void TimedOut() override;
  void Arrived(const uint8_t* fragment, size_t bytes, uint16_t flags) override;
  void Delivered(uint64_t tag) override { listener_->Completed(node, tag, true); }
  void Failed(uint64_t tag) override { listener_->Completed(node, tag, false); }

  const uint32_t node;
  /** Distinguishes this peer's packets from others on the same card. */
  uint32_t mark = 0;
  std::unique_ptr<Peer> peer;
  bool isTouched = false;
  /** Bytes of its messages that the program has not read. */
  size_t unread = 0;

 private:
  void ReceiveBy(size_t link, const Card* card, const uint8_t* bytes, size_t length, uint64_t now);
  int Decrypt(const uint8_t* bytes, size_t length, Reply* reply);
  void SendFiller(PacketCipher* packetCipher);
  void SendNow(const Reply& packet);
  void SelectPath(size_t link, const Card* card);
  void Send(const uint8_t* packet, size_t bytes);

  /** RDMA paths come first. */
  const std::vector<Path> paths_;
  size_t path_ = 0;
  uint64_t receivedAt_ = 0;
  /** Time of the last RDMA packet; 0: never. */
  uint64_t receivedByCardAt_ = 0;
  /** UDP packets since the last RDMA packet. */
  int strays_ = 0;
  /** Time at which a card that timed out is tried again. */
  uint64_t retryCardAt_ = 0;
  int timeouts_ = 0;
  std::unique_ptr<PacketCipher> packetCipher_;
  std::vector<std::unique_ptr<PacketCipher>> laterCiphers_;
  /** Buffers for encrypted packets that are queued, and for one decrypted packet. */
  std::vector<std::unique_ptr<uint8_t[]>> ciphertexts_;
  size_t nextCiphertext_ = 0;
  std::vector<uint8_t> plaintext_;
  Sockets* const sockets_;
  Listener* const listener_;
  std::vector<uint8_t> message_;
  bool isIn_ = false;
};

}  // namespace chorale::direct
