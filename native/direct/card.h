#pragma once

#include <arpa/inet.h>

#include <atomic>
#include <memory>
#include <vector>

#include "../src/verbs/verbs_queues.h"
#include "card_address.h"

namespace chorale::direct {

/** A peer's RDMA card. Its address handle is resolved on a separate thread, because that can block. */
class CardTarget {
 public:
  static std::shared_ptr<CardTarget> Find(const std::shared_ptr<VerbsDevice>& device, const CardAddress& place);
  ~CardTarget();

  verbs::AddressHandle* address() const { return address_.load(std::memory_order_acquire); }
  const CardAddress place;

 private:
  CardTarget(std::shared_ptr<VerbsDevice> device, const CardAddress& place) : place(place), device_(std::move(device)) {}

  const std::shared_ptr<VerbsDevice> device_;
  std::atomic<verbs::AddressHandle*> address_{nullptr};
};

/**
 * The RDMA card that has one of this node's addresses. Packets bypass the receiver's kernel, and may be lost as with UDP. After a
 * permanent failure the card is no longer used, and packets take another path.
 */
class Card {
 public:
  /** Returns null if no card has this address. */
  static std::unique_ptr<Card> Open(const Address& local);

  const CardAddress& place() const { return place_; }
  const std::shared_ptr<VerbsDevice>& device() const { return queues_->sharedDevice(); }
  int fd() const { return queues_->fd(); }

  /** `mark` is delivered with the packet. Returns false if the card cannot send it, temporarily or permanently. */
  bool Send(const CardTarget& target, uint32_t mark, const uint8_t* bytes, size_t length);
  /** Calls `each(mark, bytes, length)` for every received packet. Returns true if there was one. */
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
  /** Makes `fd` readable at the next packet. Earlier packets raise no event, so poll once more after this call. */
  void Sleep() { queues_->AskForEvent(); }

 private:
  static constexpr int kBatch = 16;
  /** Size of the global routing header that the card writes before each packet. */
  static constexpr uint32_t kRoute = 40;

  void Post(uint64_t slot);

  std::unique_ptr<VerbsQueues> queues_;
  std::shared_ptr<Mapping> memory_;
  uint32_t key_ = 0;
  size_t slot_ = 0;
  CardAddress place_ = {};
  bool isBroken_ = false;
  /** Counts of posted and of completed sends. */
  uint64_t posted_ = 0;
  uint64_t done_ = 0;
};

}  // namespace chorale::direct
