#include <netinet/in.h>
#include <sys/epoll.h>

#include <algorithm>
#include <cstring>

#include "../process/priority_guard.h"
#include "../binding.h"
#include "verbs_endpoints.h"

namespace chorale {

namespace {

/** Size of the global routing header before each message. */
constexpr uint32_t kAddressBytes = 40;
/** Offset of the overflow area in the scratch buffer. */
constexpr uint32_t kRestAt = 64;
/** In batches, and more than can be posted. The bound is needed because a flood may go on forever. */
constexpr int kMaxDiscard = 1024;
constexpr int32_t kFailure = -1;
/** Batches that may be received while the queue is being armed. */
constexpr int kMaxSettle = 8;

}  // namespace

bool VerbsEndpoints::PollBeforeSleep() {
  queues_->AskForEvent();
  if (taken_ == 0) taken_ = std::max(0, queues_->TakeReceived(completions_, kBatch));
  return taken_ > 0;
}

void VerbsEndpoints::BeforeLoopWaits() {
  TakeSent();
  PostMore();
  WaitForRing();
  Settle();
  if (!hasFailed_ || wasReported_) return;
  wasReported_ = true;
  CallBack(onReceive_, kFailure);
}

void VerbsEndpoints::OnEvent() {
  Receive();
  Settle();
}

/** Arms the queue, so that every later message raises an event. Otherwise the shared event loop could sleep with messages pending. */
void VerbsEndpoints::Settle() {
  for (int i = 0; i < kMaxSettle; i++) {
    if (!isWorking() || !PollBeforeSleep()) return;
    Receive();
  }
  // A flood: yield to the event loop.
  if (handles_) ScheduleEvent();
}

/** As UdpEndpoints::WaitForRing: while the ring has messages, they are waited for here, ahead of the event loop. */
void VerbsEndpoints::WaitForRing() {
  for (const uint64_t until = uv_now(loop_) + kMaxLoopDelayMs; isWorking() && *expecting_ > 0 && uv_now(loop_) < until;) {
    uv_update_time(loop_);
    const int timeout = uv_backend_timeout(loop_);
    if (timeout == 0) return;
    epoll_event events[kMaxEvents];
    const int ready = PollBeforeSleep() ? 0 : WaitForEvents(loop_, events, kMaxEvents, timeout);
    const bool isOurs = ready == 1 && events[0].data.fd == queues_->fd();
    if (taken_ == 0 && !isOurs) return;
    Receive();
  }
}

/** Delivers pending messages. */
void VerbsEndpoints::Receive() {
  queues_->ReadEvents();
  if (hasFailed_) return;
  Count(kReceiveWakeups);
  for (count_ = 0; count_ <= kMaxReceive - kBatch; taken_ = 0) {
    if (taken_ == 0) taken_ = queues_->TakeReceived(completions_, kBatch);
    if (taken_ <= 0) break;
    for (int i = 0; i < taken_; i++) Accept(completions_[i]);
    PostAgain();
  }
  taken_ = 0;
  TakeSent();
  if (count_ > 0) CallBack(onReceive_, count_);
}

/** Handles a receive completion: a message, or a frame that was returned with an error. */
void VerbsEndpoints::Accept(const verbs::Completion& completion) {
  const auto slot = static_cast<int32_t>(completion.id);
  isPosted_[slot] = 0;
  posted_--;
  if (completion.status != verbs::kSuccess) {
    if (completion.status != verbs::kFlushed) Count(kQueueFailures);
    hasFailed_ = true;
    arena_->Release(slot);
    return;
  }
  const Fragment fragment = Fragment::Of(ntohl(completion.immediate));
  const uint32_t bytes = completion.bytes > kAddressBytes ? completion.bytes - kAddressBytes : 0;
  VerbsPeer* peer = (completion.flags & verbs::kHasImmediate) != 0 ? peers_[fragment.sender].get() : nullptr;
  if (peer == nullptr) {
    Count(kReceiveUnlisted);
  } else if (bytes == 0) {
    Count(kReceiveEmpty);
  } else if (bytes > arena_->slotBytes) {
    // The overflow went to the scratch buffer.
    Count(kReceiveErrors);
  } else if (fragment.last > 0) {
    return Join(peer, slot, bytes, fragment);
  } else {
    return HandOver(peer, slot, bytes, true);
  }
  GiveBack(slot, true);
}

/** Appends a fragment. A missing fragment loses the whole frame, as with IP fragmentation. */
void VerbsEndpoints::Join(VerbsPeer* peer, int32_t slot, uint32_t bytes, const Fragment& fragment) {
  auto& partial = peer->partial;
  if (fragment.index == 0) {
    DropFragments(peer);
    // All but the last are as long as the first.
    const uint32_t limit = bytes * (fragment.last + 1u);
    if (limit <= arena_->slotBytes) {
      if (!Keep(slot)) return;
      partial = {slot, bytes, fragment.frame, 1};
      return;
    }
    partial = {limit <= kLargeFrameBytes + bytes ? arena_->large.Pop() : -1, 0, fragment.frame, 0};
    if (partial.frame == -1) Count(kReceiveNoFrame);
  }
  uint32_t room = 0;
  uint8_t* to = arena_->Find(partial.frame, &room);
  if (to == nullptr || partial.number != fragment.frame || partial.next != fragment.index || partial.length + bytes > room) {
    DropFragments(peer);
    return GiveBack(slot, true);
  }
  std::memcpy(to + partial.length, arena_->Find(slot, &room), bytes);
  GiveBack(slot, true);
  partial.length += bytes;
  partial.next++;
  if (fragment.index != fragment.last) return;
  const int32_t whole = partial.frame;
  partial.frame = -1;
  Count(kReceivedFragmented);
  HandOver(peer, whole, partial.length, false);
}

void VerbsEndpoints::DropFragments(VerbsPeer* peer) {
  if (peer->partial.frame == -1) return;
  Count(kFragmentsLost);
  arena_->Release(peer->partial.frame);
  peer->partial.frame = -1;
}

/** Takes a frame out of the receive pool, and posts a free one instead. If none is free, reposts the frame and returns false. */
bool VerbsEndpoints::Keep(int32_t slot) {
  const int32_t other = arena_->small.Pop();
  if (other == -1) Count(kReceiveNoFrame);
  GiveBack(other == -1 ? slot : other, true);
  return other != -1;
}

/** Delivers a complete frame. `isPosted`: it is still in its receive buffer. */
void VerbsEndpoints::HandOver(VerbsPeer* peer, int32_t frame, uint32_t length, bool isPosted) {
  if (keys_ && !keys_->none()) return Decrypt(peer, frame, length, isPosted);
  if (isPosted && !Keep(frame)) return;
  Count(kReceivedDatagrams);
  Count(kReceivedBytes, length);
  frames_[count_] = frame;
  lengths_[count_++] = static_cast<int32_t>(length);
}

void VerbsEndpoints::Decrypt(VerbsPeer* peer, int32_t frame, uint32_t length, bool isPosted) {
  const int32_t decrypted = arena_->Take(length);
  uint8_t* to = arena_->Find(decrypted);
  if (to == nullptr) {
    Count(kReceiveNoFrame);
    return GiveBack(frame, isPosted);
  }
  Reply reply;
  const int bytes = keys_->Decrypt(arena_->Find(frame), length, to, &reply);
  GiveBack(frame, isPosted);
  if (reply.bytes > 0) SendReply(reply, peer);
  if (bytes > 0) {
    Count(kReceivedDatagrams);
    Count(kReceivedBytes, bytes);
    frames_[count_] = decrypted;
    lengths_[count_++] = bytes;
    return;
  }
  if (bytes == kRepeated) Count(kReceiveRepeated);
  if (bytes == kForeign) Count(kReceiveNotDecrypted);
  arena_->Release(decrypted);
}

void VerbsEndpoints::GiveBack(int32_t frame, bool isPosted) {
  if (isPosted) again_[againCount_++] = frame;
  else arena_->Release(frame);
}

void VerbsEndpoints::PostAgain() {
  const int count = againCount_;
  againCount_ = 0;
  Post(again_, count);
}

/** There may have been no free frames when the queues were made. */
void VerbsEndpoints::PostMore() {
  while (isWorking() && posted_ < queues_->receives()) {
    int32_t frames[kBatch];
    int count = 0;
    const uint32_t missing = std::min<uint32_t>(kBatch, queues_->receives() - posted_);
    while (count < static_cast<int>(missing) && (frames[count] = arena_->small.Pop()) != -1) count++;
    if (count == 0) return;
    Post(frames, count);
  }
}

void VerbsEndpoints::Post(const int32_t* frames, int count) {
  if (count == 0) return;
  verbs::ReceiveRequest requests[kBatch];
  verbs::Element elements[kBatch][3];
  const auto scratch = reinterpret_cast<uint64_t>(scratch_->data());
  const uint32_t mtu = queues_->device().port().mtu;
  const uint32_t slotBytes = arena_->slotBytes;
  for (int i = 0; i < count; i++) {
    elements[i][0] = {scratch, kAddressBytes, scratchKey_};
    elements[i][1] = {reinterpret_cast<uint64_t>(arena_->Find(frames[i])), slotBytes, key_};
    // A message that exceeds its buffers would put the queue pair into the error state.
    elements[i][2] = {scratch + kRestAt, mtu > slotBytes ? mtu - slotBytes : 0, scratchKey_};
    requests[i] = {static_cast<uint64_t>(frames[i]), i + 1 < count ? &requests[i + 1] : nullptr, elements[i], mtu > slotBytes ? 3 : 2};
    isPosted_[frames[i]] = 1;
  }
  posted_ += count;
  verbs::ReceiveRequest* bad = nullptr;
  if (queues_->Post(requests, &bad) == 0) return;
  Count(kQueueFailures);
  hasFailed_ = true;
  for (; bad != nullptr; bad = bad->next) {
    isPosted_[bad->id] = 0;
    posted_--;
    arena_->Release(static_cast<int32_t>(bad->id));
  }
}

/** Discards pending messages, and returns the number of frames. */
uint32_t VerbsEndpoints::DiscardPending() {
  uint32_t discarded = 0;
  for (int i = 0; i < kMaxDiscard && isWorking(); i++, taken_ = 0) {
    if (taken_ == 0) taken_ = queues_->TakeReceived(completions_, kBatch);
    if (taken_ <= 0) break;
    for (int at = 0; at < taken_; at++) {
      const verbs::Completion& completion = completions_[at];
      const Fragment fragment = Fragment::Of(ntohl(completion.immediate));
      isPosted_[completion.id] = 0;
      posted_--;
      hasFailed_ |= completion.status != verbs::kSuccess;
      discarded += completion.status == verbs::kSuccess && fragment.index == fragment.last;
      GiveBack(static_cast<int32_t>(completion.id), true);
    }
    PostAgain();
  }
  taken_ = 0;
  for (auto& peer : peers_)
    if (peer) DropFragments(peer.get());
  Count(kReceiveDiscarded, discarded);
  return discarded;
}

}  // namespace chorale
