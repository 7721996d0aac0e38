#include "verbs_queues.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace chorale {

namespace {

/** Events are acknowledged in batches, because acknowledging takes a lock. */
constexpr unsigned kEventsAtOnce = 1000;
/** Inline data sizes to try. Messages up to the granted size are copied into the request. */
constexpr uint32_t kInlineWanted[] = {256, 64, 0};
/** The routing header, the frame, and the overflow. */
constexpr uint32_t kReceiveElements = 3;

uint32_t Within(uint32_t wanted, int limit) { return limit > 0 ? std::min(wanted, static_cast<uint32_t>(limit)) : wanted; }

}  // namespace

std::unique_ptr<VerbsQueues> VerbsQueues::Make(std::shared_ptr<VerbsDevice> device, uint32_t receives, uint32_t sends, uint32_t qkey,
                                               VerbsError* error) {
  std::unique_ptr<VerbsQueues> queues(new VerbsQueues(std::move(device)));
  const VerbsDevice& on = queues->device();
  const auto& limits = on.limits();
  const int limit = limits.completionQueueEntries > 0 ? std::min(limits.queuePairRequests, limits.completionQueueEntries)
                                                     : limits.queuePairRequests;
  if (queues->MakePair(Within(receives, limit), Within(sends, limit)) && queues->Start(qkey)) return queues;
  const int reason = errno;
  error->code = "ERR_VERBS_DEVICE";
  error->text = "The RDMA device " + on.name() + " cannot create a queue pair: " + std::strerror(reason) +
                ". Too little lockable memory is the usual cause (LimitMEMLOCK=infinity in the systemd unit); else see the kernel's log.";
  return nullptr;
}

bool VerbsQueues::MakePair(uint32_t receives, uint32_t sends) {
  const VerbsLibrary& library = device_->library();
  verbs::Context* context = device_->context();
  channel_ = library.makeChannel(context);
  if (channel_ == nullptr) return false;
  fcntl(channel_->fd, F_SETFL, fcntl(channel_->fd, F_GETFL) | O_NONBLOCK);
  received_ = library.makeQueue(context, static_cast<int>(receives), nullptr, channel_, 0);
  sent_ = library.makeQueue(context, static_cast<int>(sends), nullptr, nullptr, 0);
  if (received_ == nullptr || sent_ == nullptr) return false;
  verbs::QueuePairOptions options = {};
  options.sendQueue = sent_;
  options.receiveQueue = received_;
  options.type = verbs::kDatagrams;
  // Cards reject a combination of sizes without naming the one that is too large.
  for (; sends >= 64; sends /= 2) {
    for (const uint32_t bytes : kInlineWanted) {
      options.sizes = {sends, receives, 1, kReceiveElements, bytes};
      pair_ = library.makeQueuePair(device_->domain(), &options);
      if (pair_ == nullptr) continue;
      receives_ = receives;
      sends_ = sends;
      inlineBytes_ = std::min(bytes, options.sizes.inlineBytes);
      return true;
    }
  }
  return false;
}

/** Receives can be posted from the first of these states on, and arrive from the second on. */
bool VerbsQueues::Start(uint32_t qkey) {
  const auto change = [&](verbs::QueuePairState state, int mask) {
    verbs::QueuePairAttributes attributes = {};
    attributes.state = state;
    attributes.port = device_->port().number;
    attributes.pkeyIndex = device_->port().pkeyIndex;
    attributes.qkey = qkey;
    const int refused = device_->library().changeQueuePair(pair_, &attributes, verbs::kState | mask);
    if (refused != 0) errno = refused;
    return refused == 0;
  };
  return change(verbs::kInit, verbs::kPkeyIndex | verbs::kPort | verbs::kQkey) && change(verbs::kReadyToReceive, 0) &&
         change(verbs::kReadyToSend, verbs::kSendPacketNumber);
}

VerbsQueues::~VerbsQueues() {
  const VerbsLibrary& library = device_->library();
  if (pair_ != nullptr) library.freeQueuePair(pair_);
  if (sent_ != nullptr) library.freeQueue(sent_);
  if (received_ != nullptr) {
    // ibv_destroy_cq blocks until all events are acknowledged.
    ReadEvents();
    if (eventsRead_ > 0) library.acknowledgeQueueEvents(received_, eventsRead_);
    library.freeQueue(received_);
  }
  if (channel_ != nullptr) library.freeChannel(channel_);
}

void VerbsQueues::AskForEvent() {
  if (hasAsked_) return;
  device_->context()->operations.requestNotice(received_, 0);
  hasAsked_ = true;
}

void VerbsQueues::ReadEvents() {
  verbs::CompletionQueue* queue = nullptr;
  void* user = nullptr;
  while (device_->library().getQueueEvent(channel_, &queue, &user) == 0) {
    hasAsked_ = false;
    if (++eventsRead_ < kEventsAtOnce) continue;
    device_->library().acknowledgeQueueEvents(received_, eventsRead_);
    eventsRead_ = 0;
  }
}

}  // namespace chorale
