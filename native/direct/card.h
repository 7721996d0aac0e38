#pragma once

#include <arpa/inet.h>

#include <atomic>
#include <memory>
#include <vector>

#include "../src/verbs/verbs_queues.h"
#include "card_place.h"

namespace chorale::direct {

/** Another program's card. The way there is looked for by a thread that may wait, and can be used when it is found. */
class CardTarget {
 public:
  static std::shared_ptr<CardTarget> Find(const std::shared_ptr<VerbsDevice>& device, const CardPlace& place);
  ~CardTarget();

  verbs::AddressHandle* address() const { return address_.load(std::memory_order_acquire); }
  const CardPlace place;

 private:
  CardTarget(std::shared_ptr<VerbsDevice> device, const CardPlace& place) : place(place), device_(std::move(device)) {}

  const std::shared_ptr<VerbsDevice> device_;
  std::atomic<verbs::AddressHandle*> address_{nullptr};
};

/**
 * The RDMA card that has an address of this node: packets reach the other program's memory without its kernel. Like UDP it may lose them; what
 * fails for good is used no more, and packets take another way.
 */
class Card {
 public:
  /** Null where there is none. */
  static std::unique_ptr<Card> Open(const Address& local);

  const CardPlace& place() const { return place_; }
  const std::shared_ptr<VerbsDevice>& device() const { return queues_->sharedDevice(); }
  int fd() const { return queues_->fd(); }

  /** `mark` comes with the packet. False: it cannot, now or for ever. */
  bool Send(const CardTarget& target, uint32_t mark, const uint8_t* bytes, size_t length);
  /** Calls `each(mark, bytes, length)` for what has come. True if something has. */
  template <typename Each>
  bool Receive(const Each& each) {
    if (queues_->hasAsked()) queues_->ReadEvents();
    bool any = false;
    verbs::Completion came[kBatch];
    for (int count = kBatch; count == kBatch;) {
      count = queues_->TakeReceived(came, kBatch);
      for (int i = 0; i < count; i++) {
        isBroken_ = isBroken_ || came[i].status != verbs::kSuccess;
        if (isBroken_) continue;
        const uint8_t* slot = memory_->data() + came[i].id * slot_;
        if (came[i].bytes > kRoute) each(ntohl(came[i].immediate), slot + kRoute, size_t{came[i].bytes - kRoute});
        any = true;
        Post(came[i].id);
      }
    }
    return any;
  }
  /** The next packet makes `fd` readable. One that came before does not: look once more after this. */
  void Sleep() { queues_->AskForEvent(); }

 private:
  static constexpr int kBatch = 16;
  /** In front of each packet the card writes where it came from. */
  static constexpr uint32_t kRoute = 40;

  void Post(uint64_t slot);

  std::unique_ptr<VerbsQueues> queues_;
  std::shared_ptr<Mapping> memory_;
  uint32_t key_ = 0;
  size_t slot_ = 0;
  CardPlace place_ = {};
  bool isBroken_ = false;
  /** Sends that were posted, and those that the card is done with. */
  uint64_t posted_ = 0;
  uint64_t done_ = 0;
};

}  // namespace chorale::direct
