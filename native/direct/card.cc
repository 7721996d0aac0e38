#include "card.h"

#include <arpa/inet.h>
#include <sys/random.h>

#include <cstring>
#include <thread>

namespace chorale::direct {

namespace {

constexpr uint32_t kReceives = 1024;
constexpr uint32_t kSends = 256;
/** A Q_Key with the top bit set would make a send use the sender's own Q_Key. */
constexpr uint32_t kKeyBits = 0x7fffffff;

}  // namespace

std::shared_ptr<CardTarget> CardTarget::Find(const std::shared_ptr<VerbsDevice>& device, const CardAddress& place) {
  std::shared_ptr<CardTarget> target(new CardTarget(device, place));
  std::thread([target] {
    verbs::Gid gid;
    std::memcpy(gid.raw, target->place.gid, sizeof(gid.raw));
    verbs::AddressAttributes attributes = target->device_->AddressOf(gid, target->place.lid);
    target->address_.store(target->device_->library().makeAddress(target->device_->domain(), &attributes), std::memory_order_release);
  }).detach();
  return target;
}

CardTarget::~CardTarget() {
  if (address() != nullptr) device_->library().freeAddress(address());
}

std::unique_ptr<Card> Card::Open(const Address& local) {
  // verbs_abi.h has libibverbs' 64-bit layouts, so a 32-bit program uses UDP.
  if (sizeof(void*) < 8) return nullptr;
  VerbsError error;
  auto device = VerbsDevice::Open(local, &error);
  if (!device || device->port().membership == Membership::kNone) return nullptr;
  auto card = std::make_unique<Card>();
  uint32_t qkey = 0;
  (void)!getrandom(&qkey, sizeof(qkey), 0);
  qkey &= kKeyBits;
  card->queues_ = VerbsQueues::Make(device, kReceives, kSends, qkey, &error);
  if (!card->queues_) return nullptr;
  const VerbsPort& port = device->port();
  card->slot_ = (kRoute + port.mtu + 63) / 64 * 64;
  card->memory_ = Mapping::Create((size_t{card->queues_->receives()} + card->queues_->sends()) * card->slot_);
  card->key_ = card->memory_ ? device->KeyOf(card->memory_, &error) : 0;
  if (card->key_ == 0) return nullptr;
  std::memcpy(card->place_.gid, port.gid.raw, sizeof(card->place_.gid));
  card->place_.queuePair = card->queues_->number();
  card->place_.qkey = qkey;
  card->place_.lid = port.lid;
  card->place_.packet = static_cast<uint16_t>(port.mtu);
  for (uint64_t slot = 0; slot < card->queues_->receives(); slot++) card->Post(slot);
  return card;
}

void Card::Post(uint64_t slot) {
  verbs::Element element = {reinterpret_cast<uint64_t>(memory_->data() + slot * slot_), static_cast<uint32_t>(slot_), key_};
  verbs::ReceiveRequest request = {slot, nullptr, &element, 1};
  verbs::ReceiveRequest* bad = nullptr;
  if (queues_->Post(&request, &bad) != 0) isBroken_ = true;
}

bool Card::Send(const CardTarget& target, uint32_t mark, const uint8_t* bytes, size_t length) {
  verbs::Completion done[kBatch];
  // Send queue entries become free only when their completions are read.
  for (int count = kBatch; count == kBatch;) {
    count = queues_->TakeSent(done, kBatch);
    for (int i = 0; i < count; i++) isBroken_ = isBroken_ || done[i].status != verbs::kSuccess;
    done_ += static_cast<uint64_t>(std::max(count, 0));
  }
  if (isBroken_ || target.address() == nullptr || length > target.place.packet) return false;
  // The send queue is full: the packet is dropped, and retransmitted later.
  if (posted_ - done_ == queues_->sends()) return true;
  const bool isInline = length <= queues_->inlineBytes();
  uint8_t* slot = memory_->data() + (queues_->receives() + posted_ % queues_->sends()) * slot_;
  if (!isInline) std::memcpy(slot, bytes, length);
  verbs::Element element = {reinterpret_cast<uint64_t>(isInline ? bytes : slot), static_cast<uint32_t>(length), key_};
  verbs::SendRequest request = {};
  request.elements = &element;
  request.count = 1;
  request.operation = verbs::kSendWithImmediate;
  request.flags = verbs::kSignaled | (isInline ? static_cast<unsigned>(verbs::kInline) : 0u);
  request.immediate = htonl(mark);
  request.to.address = target.address();
  request.to.queuePair = target.place.queuePair;
  request.to.qkey = target.place.qkey;
  verbs::SendRequest* bad = nullptr;
  isBroken_ = queues_->Post(&request, &bad) != 0;
  if (!isBroken_) posted_++;
  return !isBroken_;
}

}  // namespace chorale::direct
