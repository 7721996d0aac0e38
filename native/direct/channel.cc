#include "channel.h"

#include <sched.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/random.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>

namespace chorale::direct {

namespace {

/** Unread bytes per peer above which back-pressure starts. Packets in flight are still accepted. */
constexpr size_t kMaxUnread = 1 << 20;
/** Overhead that is counted for each event besides its payload. */
constexpr size_t kEventBytes = 64;
/** A card with a smaller MTU is slower than UDP. */
constexpr size_t kMinCardPacket = 1024;
constexpr size_t kMaxSpare = 256;
constexpr uint64_t kIdleInterval = 100 * kMillisecond;
/** The background thread's interval while packets arrive and the program does not poll. */
constexpr uint64_t kBusyInterval = 5 * kMillisecond;

uint64_t Now() {
  timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return 1000 * kMillisecond * static_cast<uint64_t>(time.tv_sec) + static_cast<uint64_t>(time.tv_nsec);
}

/** Creates the cipher from a key to which each program has contributed a random half. */
std::unique_ptr<PacketCipher> CipherFor(const Pairing& pairing, const std::shared_ptr<ClockGaps>& gaps, std::string* error) {
  const Cipher cipher = std::max(pairing.own.cipher, pairing.other.cipher);
  if (cipher == Cipher::kNone) return nullptr;
  const bool isLower = pairing.own.incarnation < pairing.other.incarnation;
  const Announcement* halves[] = {isLower ? &pairing.own : &pairing.other, isLower ? &pairing.other : &pairing.own};
  uint8_t key[2 * kKey];
  for (size_t i = 0; i < 2; i++) std::copy(halves[i]->key.begin(), halves[i]->key.end(), key + i * kKey);
  auto packetCipher = MakeSessionCipher({cipher == Cipher::kAesGcm ? "aes256-gcm" : "chacha20-poly1305", "", key, sizeof(key), gaps}, error);
  explicit_bzero(key, sizeof(key));
  return packetCipher;
}

}  // namespace

std::unique_ptr<Channel> Channel::Open(const ChannelOptions& options, std::string* error) {
  std::unique_ptr<Channel> channel(new Channel(options));
  return channel->Prepare(error) ? std::move(channel) : nullptr;
}

Channel::Channel(const ChannelOptions& options)
    : options_(options), polledAt_(Now()), process_(getpid()) {
  if (sysconf(_SC_NPROCESSORS_ONLN) > 1) poll_.limit = options.pollTime;
}

bool Channel::Prepare(std::string* error) {
  if (!sockets_.Open(options_.addresses, options_.port, error)) return false;
  // An encrypted ring requires encrypted messages, so fail early if the cipher is unavailable.
  const Announcement probe = Announce();
  if (options_.cipher != Cipher::kNone && !CipherFor({probe, probe}, gaps_, error)) return false;
  epoll_.Reset(epoll_create1(EPOLL_CLOEXEC));
  timer_.Reset(timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC));
  wakeFd_.Reset(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC));
  std::vector<int> fds = {timer_, wakeFd_};
  for (size_t link = 0; link < sockets_.count(); link++) fds.push_back(sockets_.fd(link));
  for (const Address& address : options_.addresses) {
    cards_.push_back(Card::Open(address));
    if (!cards_.back()) continue;
    hasCards_ = true;
    fds.push_back(cards_.back()->fd());
  }
  if (!std::all_of(fds.begin(), fds.end(), [this](int fd) { return Listen(fd); })) {
    *error = std::strerror(errno);
    return false;
  }
  background_ = std::thread(&Channel::RunBackground, this);
  return true;
}

bool Channel::Listen(int other) {
  epoll_event event = {EPOLLIN, {}};
  return epoll_ctl(epoll_, EPOLL_CTL_ADD, other, &event) == 0;
}

Channel::~Channel() {
  if (!background_.joinable()) return;
  // A forked child has the thread object, but not the thread.
  if (getpid() != process_) {
    background_.detach();
    return;
  }
  {
    const std::lock_guard<std::mutex> guard(lock_);
    for (const auto& [node, other] : remotes_) other->peer->Close();
    sockets_.Send();
    isClosing_ = true;
  }
  backgroundWakes_.notify_all();
  background_.join();
}

void Channel::RunBackground() {
  std::unique_lock<std::mutex> guard(lock_);
  for (uint64_t every = kIdleInterval; !isClosing_;) {
    backgroundWakes_.wait_for(guard, std::chrono::nanoseconds(every));
    const uint64_t now = Now();
    // An idle channel must not look like a paused machine.
    gaps_->Count();
    for (const auto& [node, other] : remotes_) other->OfferKey();
    if (isClosing_ || now < polledAt_ + every * 9 / 10) continue;
    every = Work(now) ? kBusyInterval : kIdleInterval;
    Settle(now);
    if (hasCards_) {
      SleepCards();
      Work(now);
      Settle(now);
    }
    Notify();
  }
}

/** Arms the cards' descriptors. They signal later packets, but not those that have already arrived. */
void Channel::SleepCards() {
  for (const auto& card : cards_)
    if (card) card->Sleep();
}

Announcement Channel::Announce() {
  Announcement own;
  own.cipher = cipher_;
  own.generation = generation_;
  for (size_t link = 0; link < sockets_.count(); link++) {
    own.addresses.push_back(sockets_.address(link));
    own.cards.push_back(link < cards_.size() && cards_[link] ? cards_[link]->place() : CardAddress());
  }
  (void)!getrandom(&own.incarnation, sizeof(own.incarnation), 0);
  (void)!getrandom(own.key.data(), kKey, 0);
  return own;
}

void Channel::Renew(Cipher cipher) {
  if (cipher != Cipher::kNone) cipher_ = cipher;
  if (cipher_ != Cipher::kNone) generation_++;
}

void Channel::AddPeer(uint32_t node, const Pairing& pairing) {
  const std::lock_guard<std::mutex> guard(lock_);
  const uint64_t now = Now();
  std::string error;
  auto packetCipher = CipherFor(pairing, gaps_, &error);
  if (pairing.isRenewal && error.empty()) {
    if (remotes_.count(node) > 0 && packetCipher) remotes_[node]->AddKey(std::move(packetCipher));
    return;
  }
  Remove(node, now);
  std::vector<Remote::Path> paths;
  size_t packet = kMaxPacket;
  for (size_t link = 0; link < std::min(sockets_.count(), pairing.other.addresses.size()); link++) {
    const Address& own = sockets_.address(link);
    Address address = pairing.other.addresses[link];
    if (address.family() != own.family()) continue;
    if (address.NeedsScope()) address.v6.sin6_scope_id = own.v6.sin6_scope_id;
    packet = std::min(packet, MaxDatagramBytes(own, address));
    paths.push_back({link, address});
  }
  for (size_t link = 0; link < std::min(cards_.size(), pairing.other.cards.size()); link++) {
    const CardAddress& place = pairing.other.cards[link];
    if (!cards_[link] || place.packet < kMinCardPacket || cards_[link]->place().packet < kMinCardPacket) continue;
    packet = std::min<size_t>({packet, place.packet, cards_[link]->place().packet});
    paths.insert(paths.begin(), {link, {}, cards_[link].get(), CardTarget::Find(cards_[link]->device(), place)});
  }
  // An error means that the peer requires encryption and OpenSSL is missing here, so the peer is ignored.
  if (paths.empty() || !error.empty()) return Notify();
  // Also without a cipher, since a renewal can bring one.
  packet -= kCipherOverhead;
  auto other = std::make_unique<Remote>(node, std::move(paths), std::move(packetCipher), &sockets_, static_cast<Listener*>(this));
  other->Begin({pairing.own.incarnation, pairing.other.incarnation, packet, options_.failAfter}, now);
  Push(Event::kJoined, node);
  Touch(other.get());
  remotes_[node] = std::move(other);
  Tick(now);
  Settle(now);
  Notify();
}

void Channel::RemovePeer(uint32_t node) {
  const std::lock_guard<std::mutex> guard(lock_);
  Remove(node, Now());
  Notify();
}

void Channel::Remove(uint32_t node, uint64_t now) {
  const auto found = remotes_.find(node);
  if (found == remotes_.end()) return;
  Work(now);
  Settle(now);
  found->second->peer->GiveUp();
  Push(Event::kLeft, node);
  last_ = nullptr;
  remotes_.erase(found);
}

bool Channel::UsesCard(uint32_t node) {
  const std::lock_guard<std::mutex> guard(lock_);
  const auto found = remotes_.find(node);
  return found != remotes_.end() && found->second->UsesCard();
}

Sent Channel::Send(uint32_t node, uint64_t tag, const uint8_t* bytes, size_t length, bool more) {
  if (length > kMaxMessage) return Sent::kTooLong;
  const std::lock_guard<std::mutex> guard(lock_);
  if (node == options_.node) {
    Event event = {Event::kMessage, node, 0, {bytes, bytes + length}};
    events_.push(std::move(event));
    Completed(node, tag, true);
    Notify();
    return Sent::kOk;
  }
  const auto found = remotes_.find(node);
  if (found == remotes_.end()) return Sent::kUnknown;
  Remote* other = found->second.get();
  const uint64_t now = Now();
  if (!other->peer->Send(tag, bytes, length, now)) return Sent::kFull;
  if (more) {
    Touch(other);
    return Sent::kOk;
  }
  other->peer->Flush(now);
  sockets_.Send();
  Arm(other->peer->Due());
  return Sent::kOk;
}

void Channel::ReportNotSent(uint32_t node, uint64_t tag) {
  const std::lock_guard<std::mutex> guard(lock_);
  results_.push({Event::kNotSent, node, tag, {}});
  Notify();
}

void Channel::Pause(bool isPaused) {
  const std::lock_guard<std::mutex> guard(lock_);
  isPaused_ = isPaused;
  Notify();
}

void Channel::Flush() {
  const std::lock_guard<std::mutex> guard(lock_);
  Settle(Now());
}

bool Channel::Take(Event* event) {
  const std::lock_guard<std::mutex> guard(lock_);
  return TakeLocked(event);
}

/**
 * Reads the sockets only after a sleep. The descriptor signals later packets, and a read before each sleep would cost one system call
 * per message.
 */
bool Channel::TakeLocked(Event* event) {
  if (Pop(event)) return true;
  if (!hasSlept_) return false;
  hasSlept_ = false;
  const uint64_t now = Now();
  if (Work(now)) adaptive_poll_came(&poll_, now);
  return Pop(event);
}

bool Channel::Next(Event* event) {
  std::unique_lock<std::mutex> guard(lock_);
  if (TakeLocked(event)) return true;
  uint64_t now = Now();
  sleptAt_ = now;
  Settle(now);
  for (const uint64_t until = adaptive_poll_begin(&poll_, now); now < until; now = Now()) {
    // Another thread may have something to send, or the peer may be waiting for this CPU.
    guard.unlock();
    sched_yield();
    guard.lock();
    if (!Work(now)) continue;
    adaptive_poll_came(&poll_, now);
    if (Pop(event)) return true;
    Settle(now);
  }
  adaptive_poll_missed(&poll_);
  if (hasCards_) {
    SleepCards();
    if (Work(now) && Pop(event)) return true;
    Settle(now);
  }
  uint64_t notifications;
  if (isNotified_ && !HasEvents()) isNotified_ = read(wakeFd_, &notifications, sizeof(notifications)) < 0;
  hasSlept_ = true;
  return Pop(event);
}

void Channel::Await(int milliseconds) {
  // While traffic is active, blocking on the socket itself is fastest. Other events can wait briefly.
  if (sockets_.count() == 1 && !hasCards_ && IsActive() && milliseconds != 0) {
    if (!sockets_.Await()) return;
    const std::lock_guard<std::mutex> guard(lock_);
    const uint64_t now = Now();
    const bool isStale = now > polledAt_ + kStale;
    polledAt_ = now;
    if (isStale) return;
    sockets_.TakeAwaited(this);
    cameAt_ = now;
    adaptive_poll_came(&poll_, now);
    hasSlept_ = false;
    if (now >= armedFor_) Tick(now);
    return;
  }
  epoll_event event;
  epoll_wait(epoll_, &event, 1, milliseconds);
}

/** Reads pending packets and runs due timers. Returns true if a packet was received. */
bool Channel::Work(uint64_t now) {
  // Another thread may have polled since `now` was read.
  if (now > polledAt_ + kStale) sockets_.Discard();
  polledAt_ = now = std::max(now, polledAt_);
  bool any = sockets_.Receive(this);
  for (const auto& card : cards_) {
    if (!card) continue;
    any = card->Receive([&](uint32_t mark, const uint8_t* bytes, size_t length) {
      for (const auto& [node, other] : remotes_) {
        if (other->mark != mark) continue;
        other->Receive(card.get(), bytes, length, now);
        Touch(other.get());
      }
    }) || any;
  }
  if (any) cameAt_ = now;
  if (now >= armedFor_) Tick(now);
  return any;
}

void Channel::Tick(uint64_t now) {
  uint64_t count;
  if (armedFor_ != UINT64_MAX) (void)!read(timer_, &count, sizeof(count));
  armedFor_ = UINT64_MAX;
  uint64_t due = UINT64_MAX;
  for (const auto& [node, other] : remotes_) {
    if (other->peer->Due() <= now) {
      other->peer->Tick(now);
      sockets_.Send();
      Touch(other.get());
    }
    due = std::min(due, other->peer->Due());
  }
  Arm(due);
}

/**
 * Re-arms the timer only for an earlier deadline: each message changes the deadline, and setting a timer is a system
 * call.
 */
void Channel::Arm(uint64_t due) {
  if (due >= armedFor_) return;
  armedFor_ = due;
  itimerspec when = {};
  when.it_value.tv_sec = static_cast<time_t>(due / (1000 * kMillisecond));
  when.it_value.tv_nsec = static_cast<long>(due % (1000 * kMillisecond));
  timerfd_settime(timer_, TFD_TIMER_ABSTIME, &when, nullptr);
}

void Channel::Touch(Remote* other) {
  if (other->isTouched) return;
  other->isTouched = true;
  touched_.push_back(other);
}

void Channel::Settle(uint64_t now) {
  for (Remote* other : touched_) {
    other->isTouched = false;
    other->peer->Settle(now);
    if (other->peer->HasRoomAgain()) results_.push({Event::kWritable, other->node, 0, {}});
  }
  sockets_.Send();
  for (const Remote* other : touched_) Arm(other->peer->Due());
  touched_.clear();
}

Remote* Channel::Find(const Address& address) {
  if (last_ != nullptr && last_->IsAt(address)) return last_;
  for (const auto& [node, other] : remotes_)
    if (other->IsAt(address)) return last_ = other.get();
  return nullptr;
}

void Channel::Received(size_t link, const Address& from, const uint8_t* bytes, size_t length) {
  Remote* other = Find(from);
  if (other == nullptr) return;
  other->Receive(link, bytes, length, polledAt_);
  Touch(other);
}

void Channel::Message(uint32_t node, std::vector<uint8_t>* bytes) {
  Remote* other = remotes_[node].get();
  other->unread += bytes->size() + kEventBytes;
  if (other->unread > kMaxUnread) other->peer->HoldBack(true);
  Event event = {Event::kMessage, node, 0, std::move(*bytes)};
  if (!spare_.empty()) {
    *bytes = std::move(spare_.back());
    spare_.pop_back();
  }
  events_.push(std::move(event));
}

void Channel::Completed(uint32_t node, uint64_t tag, bool isDelivered) {
  results_.push({isDelivered ? Event::kDelivered : Event::kFailed, node, tag, {}});
}

void Channel::Push(Event::Kind kind, uint32_t node) { events_.push({kind, node, 0, {}}); }

bool Channel::Pop(Event* event) {
  if (event->bytes.capacity() > 0 && spare_.size() < kMaxSpare) {
    event->bytes.clear();
    spare_.push_back(std::move(event->bytes));
  }
  if (!HasEvents()) return false;
  *event = results_.empty() ? events_.pop() : results_.pop();
  if (event->kind != Event::kMessage) return true;
  const auto found = remotes_.find(event->node);
  if (found == remotes_.end()) return true;
  Remote* other = found->second.get();
  const size_t weight = event->bytes.size() + kEventBytes;
  // After a peer has reconnected, messages of its previous incarnation may still be queued.
  other->unread -= std::min(weight, other->unread);
  if (other->unread <= kMaxUnread / 2 && other->peer->HoldBack(false)) Touch(other);
  return true;
}

void Channel::Remind() {
  const std::lock_guard<std::mutex> guard(lock_);
  const uint64_t one = 1;
  isNotified_ = write(wakeFd_, &one, sizeof(one)) > 0 || isNotified_;
}

/** Wakes a sleeping reader for events that another thread has queued. */
void Channel::Notify() {
  if (!HasEvents() || isNotified_) return;
  const uint64_t one = 1;
  isNotified_ = write(wakeFd_, &one, sizeof(one)) > 0;
}

}  // namespace chorale::direct
