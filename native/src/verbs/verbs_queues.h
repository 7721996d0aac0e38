#pragma once

#include <cstdint>
#include <memory>

#include "verbs_device.h"

namespace chorale {

/**
 * A datagram queue pair with its completion queues. After any failure it is destroyed and recreated, which also takes all memory back
 * from the card at once.
 */
class VerbsQueues {
 public:
  /** Returns null and sets `error` on failure. The queues may be smaller than requested. */
  static std::unique_ptr<VerbsQueues> Make(std::shared_ptr<VerbsDevice> device, uint32_t receives, uint32_t sends, uint32_t qkey,
                                           VerbsError* error);
  ~VerbsQueues();
  VerbsQueues(const VerbsQueues&) = delete;
  VerbsQueues& operator=(const VerbsQueues&) = delete;

  const VerbsDevice& device() const { return *device_; }
  const std::shared_ptr<VerbsDevice>& sharedDevice() const { return device_; }
  /** How many of each may be posted at a time. */
  uint32_t receives() const { return receives_; }
  uint32_t sends() const { return sends_; }
  uint32_t inlineBytes() const { return inlineBytes_; }
  uint32_t number() const { return pair_->number; }
  /** Readable when something was received after `AskForEvent`. */
  int fd() const { return channel_->fd; }

  int TakeReceived(verbs::Completion* into, int limit) {
    return device_->context()->operations.pollQueue(received_, limit, into);
  }
  int TakeSent(verbs::Completion* into, int limit) { return device_->context()->operations.pollQueue(sent_, limit, into); }
  /** 0, or an errno with `bad` being the first request of the chain that was not taken. */
  int Post(verbs::SendRequest* chain, verbs::SendRequest** bad) {
    return device_->context()->operations.postSend(pair_, chain, bad);
  }
  int Post(verbs::ReceiveRequest* chain, verbs::ReceiveRequest** bad) {
    return device_->context()->operations.postReceive(pair_, chain, bad);
  }
  /** Requests an event for the next received message. Earlier messages raise none, so poll once more after this call. */
  void AskForEvent();
  bool hasAsked() const { return hasAsked_; }
  /** Reads the events, so that `fd` is readable no more. */
  void ReadEvents();

 private:
  explicit VerbsQueues(std::shared_ptr<VerbsDevice> device) : device_(std::move(device)) {}
  bool MakePair(uint32_t receives, uint32_t sends);
  bool Start(uint32_t qkey);

  const std::shared_ptr<VerbsDevice> device_;
  verbs::CompletionChannel* channel_ = nullptr;
  verbs::CompletionQueue* received_ = nullptr;
  verbs::CompletionQueue* sent_ = nullptr;
  verbs::QueuePair* pair_ = nullptr;
  uint32_t receives_ = 0;
  uint32_t sends_ = 0;
  uint32_t inlineBytes_ = 0;
  bool hasAsked_ = false;
  unsigned eventsRead_ = 0;
};

}  // namespace chorale
