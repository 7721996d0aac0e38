#pragma once

#include <algorithm>
#include <memory>
#include <vector>

#include "../src/crypto/sealing.h"
#include "card.h"
#include "peer.h"
#include "sockets.h"

namespace chorale::direct {

/** Where the news of all other programs go. */
class Listener {
 public:
  virtual ~Listener() = default;
  /** A whole message, whose memory the listener may take. */
  virtual void Message(uint32_t node, std::vector<uint8_t>* bytes) = 0;
  virtual void Told(uint32_t node, uint64_t tag, bool isDelivered) = 0;
};

/** One other program: the messages from and to it, and the ways there. */
class Other : public Outlet {
 public:
  struct Way {
    size_t link;
    Address address;
    /** Both, or none: by UDP. */
    Card* card = nullptr;
    std::shared_ptr<CardTarget> target = nullptr;
  };

  Other(uint32_t node, std::vector<Way> ways, std::unique_ptr<Sealing> sealing, Sockets* sockets, Listener* listener)
      : node(node), ways_(std::move(ways)), sealing_(std::move(sealing)), sockets_(sockets), listener_(listener) {}

  void Begin(const PeerOptions& options, uint64_t now) {
    mark = static_cast<uint32_t>(options.own ^ options.other);
    peer = std::make_unique<Peer>(options, this, now);
  }
  bool UsesCard() const { return ways_[way_].card != nullptr && ways_[way_].target->address() != nullptr; }
  bool IsAt(const Address& address) const {
    return std::any_of(ways_.begin(), ways_.end(), [&](const Way& way) {
      return way.address.port() == address.port() && SameHost(way.address, address);
    });
  }
  /** A datagram from one of its addresses. */
  void Receive(size_t link, const uint8_t* bytes, size_t length, uint64_t now) { ReceiveBy(link, nullptr, bytes, length, now); }
  void Receive(const Card* card, const uint8_t* bytes, size_t length, uint64_t now) { ReceiveBy(0, card, bytes, length, now); }

  void Transmit(const uint8_t* packet, size_t bytes) override;
  void Silent() override;
  void Arrived(const uint8_t* piece, size_t bytes, uint16_t flags) override;
  void Delivered(uint64_t tag) override { listener_->Told(node, tag, true); }
  void Failed(uint64_t tag) override { listener_->Told(node, tag, false); }

  const uint32_t node;
  /** Tells its packets from others' that come by the same card. */
  uint32_t mark = 0;
  std::unique_ptr<Peer> peer;
  bool isTouched = false;
  /** Bytes of its messages that the program has not read. */
  size_t unread = 0;

 private:
  void ReceiveBy(size_t link, const Card* card, const uint8_t* bytes, size_t length, uint64_t now);
  void TakeWay(size_t link, const Card* card);
  void Send(const uint8_t* packet, size_t bytes);

  /** Cards come first. */
  const std::vector<Way> ways_;
  size_t way_ = 0;
  uint64_t heardAt_ = 0;
  /** By a card; 0: never. */
  uint64_t heardByCardAt_ = 0;
  /** By UDP, since the last one that came by a card. */
  int strays_ = 0;
  /** A card through which nothing came is tried again then. */
  uint64_t retryCardAt_ = 0;
  int silences_ = 0;
  const std::unique_ptr<Sealing> sealing_;
  /** Sealed packets that have not left, and an opened one. */
  std::vector<std::unique_ptr<uint8_t[]>> sealed_;
  size_t nextSealed_ = 0;
  std::vector<uint8_t> opened_;
  Sockets* const sockets_;
  Listener* const listener_;
  std::vector<uint8_t> message_;
  bool isIn_ = false;
};

}  // namespace chorale::direct
