#include <netinet/in.h>

#include <algorithm>
#include <cstring>

#include "../callback.h"
#include "verbs_endpoints.h"

namespace chorale {

namespace {

/** The card's own, in front of each message. */
constexpr uint32_t kAddressBytes = 40;
/** Behind that part of the scrap. */
constexpr uint32_t kRestAt = 64;
/** Milliseconds after which the event loop has its turn in any case. */
constexpr uint64_t kStayMost = 10;
/** Looks at the queue, which is memory, for one at the events, which is a system call. */
constexpr int kLooks = 16;
constexpr int kEventsMost = 8;
/** Batches; more than can be posted: a flood may go on for ever. */
constexpr int kDiscardMost = 1024;
constexpr int32_t kFailure = -1;
/** Batches that may come while it is seen whether more has come. */
constexpr int kSettleMost = 8;

}  // namespace

bool VerbsEndpoints::Look() {
  for (int i = 0; i < kLooks && taken_ == 0; i++) taken_ = std::max(0, queues_->TakeReceived(completions_, kBatch));
  return taken_ > 0;
}

bool VerbsEndpoints::LookLast() {
  queues_->AskForEvent();
  if (taken_ == 0) taken_ = std::max(0, queues_->TakeReceived(completions_, kBatch));
  return taken_ > 0;
}

void VerbsEndpoints::BeforeLoopWaits() {
  TakeSent();
  PostMore();
  WaitForRing();
  Settle();
  if (!hasFailed_ || wasTold_) return;
  wasTold_ = true;
  Deliver(kFailure);
}

void VerbsEndpoints::OnEvent() {
  Receive();
  Settle();
}

/** Afterwards all that comes makes an event. Others wait in the same loop, and would sleep on what has come without one. */
void VerbsEndpoints::Settle() {
  for (int i = 0; i < kSettleMost; i++) {
    if (!isWorking() || !LookLast()) return;
    Receive();
  }
  // A flood: others have their turn.
  if (watch_) watch_->ComeBack();
}

/** As UdpEndpoints::WaitForRing: while the ring has messages, they are waited for here, ahead of the event loop. */
void VerbsEndpoints::WaitForRing() {
  for (const uint64_t until = uv_now(loop_) + kStayMost; isWorking() && *expecting_ > 0 && uv_now(loop_) < until;) {
    uv_update_time(loop_);
    const int timeout = uv_backend_timeout(loop_);
    if (timeout == 0) return;
    epoll_event events[kEventsMost];
    const int ready = busyPoll_->Wait(uv_backend_fd(loop_), events, kEventsMost, timeout, this);
    const bool isOurs = ready == 1 && events[0].data.fd == queues_->fd();
    if (taken_ == 0 && !isOurs) return;
    Receive();
  }
}

/** Hands over what has come. */
void VerbsEndpoints::Receive() {
  queues_->ReadEvents();
  if (hasFailed_) return;
  Count(kReceiveWakeups);
  busyPoll_->Arrived();
  for (count_ = 0; count_ <= kReceiveMost - kBatch; taken_ = 0) {
    if (taken_ == 0) taken_ = queues_->TakeReceived(completions_, kBatch);
    if (taken_ <= 0) break;
    for (int i = 0; i < taken_; i++) Accept(completions_[i]);
    PostAgain();
  }
  taken_ = 0;
  TakeSent();
  if (count_ > 0) Deliver(count_);
  // The receiver may have closed all this.
  if (queues_) busyPoll_->Handled(*expecting_);
}

void VerbsEndpoints::Deliver(int count) {
  Napi::HandleScope scope(Env());
  CallBack(Env(), Value(), onReceive_, count);
}

/** A message, or a place that was given back without one. */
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
  const Piece piece = Piece::Of(ntohl(completion.immediate));
  const uint32_t bytes = completion.bytes > kAddressBytes ? completion.bytes - kAddressBytes : 0;
  VerbsPeer* peer = (completion.flags & verbs::kHasImmediate) != 0 ? peers_[piece.sender].get() : nullptr;
  if (peer == nullptr) {
    Count(kReceiveUnlisted);
  } else if (bytes == 0) {
    Count(kReceiveEmpty);
  } else if (bytes > arena_->slotBytes) {
    // What is too long for its place went to the scrap.
    Count(kReceiveErrors);
  } else if (piece.last > 0) {
    return Join(peer, slot, bytes, piece);
  } else {
    return HandOver(peer, slot, bytes, true);
  }
  GiveBack(slot, true);
}

/** Puts a piece behind those that came before it. One that is missing costs the frame, as a fragment costs a datagram. */
void VerbsEndpoints::Join(VerbsPeer* peer, int32_t slot, uint32_t bytes, const Piece& piece) {
  auto& partial = peer->partial;
  if (piece.index == 0) {
    ForgetPieces(peer);
    // All but the last are as long as the first.
    const uint32_t most = bytes * (piece.last + 1u);
    if (most <= arena_->slotBytes) {
      if (!Keep(slot)) return;
      partial = {slot, bytes, piece.frame, 1};
      return;
    }
    partial = {most <= kLargeFrameBytes + bytes ? arena_->large.Pop() : -1, 0, piece.frame, 0};
    if (partial.frame == -1) Count(kReceiveNoFrame);
  }
  uint32_t room = 0;
  uint8_t* to = arena_->Find(partial.frame, &room);
  if (to == nullptr || partial.number != piece.frame || partial.next != piece.index || partial.length + bytes > room) {
    ForgetPieces(peer);
    return GiveBack(slot, true);
  }
  std::memcpy(to + partial.length, arena_->Find(slot, &room), bytes);
  GiveBack(slot, true);
  partial.length += bytes;
  partial.next++;
  if (piece.index != piece.last) return;
  const int32_t whole = partial.frame;
  partial.frame = -1;
  Count(kReceivedInPieces);
  HandOver(peer, whole, partial.length, false);
}

void VerbsEndpoints::ForgetPieces(VerbsPeer* peer) {
  if (peer->partial.frame == -1) return;
  Count(kPiecesLost);
  arena_->Release(peer->partial.frame);
  peer->partial.frame = -1;
}

/** Takes a place from those that are received into; false, with the place given back, if no other is free. */
bool VerbsEndpoints::Keep(int32_t slot) {
  const int32_t other = arena_->small.Pop();
  if (other == -1) Count(kReceiveNoFrame);
  GiveBack(other == -1 ? slot : other, true);
  return other != -1;
}

/** A frame is whole. `isPosted`: it lies where it was received. */
void VerbsEndpoints::HandOver(VerbsPeer* peer, int32_t frame, uint32_t length, bool isPosted) {
  if (keys_ && !keys_->none()) return Open(peer, frame, length, isPosted);
  if (isPosted && !Keep(frame)) return;
  Count(kReceivedDatagrams);
  Count(kReceivedBytes, length);
  frames_[count_] = frame;
  lengths_[count_++] = static_cast<int32_t>(length);
}

void VerbsEndpoints::Open(VerbsPeer* peer, int32_t frame, uint32_t length, bool isPosted) {
  const int32_t opened = (length <= arena_->slotBytes ? arena_->small : arena_->large).Pop();
  uint32_t room = 0;
  uint8_t* to = arena_->Find(opened, &room);
  if (to == nullptr) {
    Count(kReceiveNoFrame);
    return GiveBack(frame, isPosted);
  }
  Reply reply;
  const int bytes = keys_->Open(arena_->Find(frame, &room), length, to, &reply);
  GiveBack(frame, isPosted);
  if (reply.bytes > 0) SendReply(reply, peer);
  if (bytes > 0) {
    Count(kReceivedDatagrams);
    Count(kReceivedBytes, bytes);
    frames_[count_] = opened;
    lengths_[count_++] = bytes;
    return;
  }
  if (bytes == kRepeated) Count(kReceiveRepeated);
  if (bytes == kForeign) Count(kReceiveNotOpened);
  arena_->Release(opened);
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
  const auto scrap = reinterpret_cast<uint64_t>(scrap_->data());
  const uint32_t mtu = queues_->device().port().mtu;
  const uint32_t slotBytes = arena_->slotBytes;
  for (int i = 0; i < count; i++) {
    uint32_t room = 0;
    elements[i][0] = {scrap, kAddressBytes, scrapKey_};
    elements[i][1] = {reinterpret_cast<uint64_t>(arena_->Find(frames[i], &room)), slotBytes, key_};
    // A message that is longer than its place would be the end of the queue pair.
    elements[i][2] = {scrap + kRestAt, mtu > slotBytes ? mtu - slotBytes : 0, scrapKey_};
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

/** Throws away what waits; returns how many frames that were. */
Napi::Value VerbsEndpoints::DiscardPending(const Napi::CallbackInfo& info) {
  uint32_t discarded = 0;
  for (int i = 0; i < kDiscardMost && isWorking(); i++, taken_ = 0) {
    if (taken_ == 0) taken_ = queues_->TakeReceived(completions_, kBatch);
    if (taken_ <= 0) break;
    for (int at = 0; at < taken_; at++) {
      const verbs::Completion& completion = completions_[at];
      const Piece piece = Piece::Of(ntohl(completion.immediate));
      isPosted_[completion.id] = 0;
      posted_--;
      hasFailed_ |= completion.status != verbs::kSuccess;
      discarded += completion.status == verbs::kSuccess && piece.index == piece.last;
      GiveBack(static_cast<int32_t>(completion.id), true);
    }
    PostAgain();
  }
  taken_ = 0;
  for (auto& peer : peers_)
    if (peer) ForgetPieces(peer.get());
  Count(kReceiveDiscarded, discarded);
  return Napi::Number::New(info.Env(), discarded);
}

}  // namespace chorale
