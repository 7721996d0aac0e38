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

/** From a program that reads too slowly no more is taken than this and what is under way. */
constexpr size_t kUnreadMost = 1 << 20;
/** What an event weighs besides its bytes. */
constexpr size_t kEventBytes = 64;
/** Cards that take less are slower than the network. */
constexpr size_t kCardPacketLeast = 1024;
constexpr size_t kSpareMost = 256;
constexpr uint64_t kKeepEvery = 100 * kMillisecond;
/** While packets come and the program does not look. */
constexpr uint64_t kKeepOften = 5 * kMillisecond;

uint64_t Now() {
  timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return 1000 * kMillisecond * static_cast<uint64_t>(time.tv_sec) + static_cast<uint64_t>(time.tv_nsec);
}

/** With a key that both programs have drawn their half of. */
std::unique_ptr<Sealing> SealingFor(const Meeting& meeting, std::string* error) {
  const Cipher cipher = std::max(meeting.own.cipher, meeting.other.cipher);
  if (cipher == Cipher::kNone) return nullptr;
  const bool isLower = meeting.own.incarnation < meeting.other.incarnation;
  const Announcement* halves[] = {isLower ? &meeting.own : &meeting.other, isLower ? &meeting.other : &meeting.own};
  uint8_t key[2 * kKey];
  for (size_t i = 0; i < 2; i++) std::copy(halves[i]->key.begin(), halves[i]->key.end(), key + i * kKey);
  auto sealing = MakeSessionSealing({cipher == Cipher::kAesGcm ? "aes256-gcm" : "chacha20-poly1305", "", key, sizeof(key)}, error);
  explicit_bzero(key, sizeof(key));
  return sealing;
}

}  // namespace

std::unique_ptr<Channel> Channel::Open(const ChannelOptions& options, std::string* error) {
  std::unique_ptr<Channel> channel(new Channel(options));
  return channel->Prepare(error) ? std::move(channel) : nullptr;
}

Channel::Channel(const ChannelOptions& options)
    : options_(options), lookedAt_(Now()), look_(sysconf(_SC_NPROCESSORS_ONLN) > 1 ? options.look : 0), process_(getpid()) {}

bool Channel::Prepare(std::string* error) {
  if (!sockets_.Open(options_.addresses, options_.port, error)) return false;
  // A ring that is encrypted asks for encryption here: without it nothing is sent.
  const Announcement probe = Announce();
  if (options_.cipher != Cipher::kNone && !SealingFor({probe, probe}, error)) return false;
  epoll_.Reset(epoll_create1(EPOLL_CLOEXEC));
  timer_.Reset(timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC));
  bell_.Reset(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC));
  std::vector<int> fds = {timer_, bell_};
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
  keeper_ = std::thread(&Channel::Keep, this);
  return true;
}

bool Channel::Listen(int other) {
  epoll_event event = {EPOLLIN, {}};
  return epoll_ctl(epoll_, EPOLL_CTL_ADD, other, &event) == 0;
}

Channel::~Channel() {
  for (const auto& [node, other] : others_) other->peer->Close();
  sockets_.Send();
  if (!keeper_.joinable()) return;
  // A child process has the memory of a thread, not the thread.
  if (getpid() != process_) {
    keeper_.detach();
    return;
  }
  {
    const std::lock_guard<std::mutex> guard(lock_);
    isClosing_ = true;
  }
  keeperWakes_.notify_all();
  keeper_.join();
}

void Channel::Keep() {
  std::unique_lock<std::mutex> guard(lock_);
  for (uint64_t every = kKeepEvery; !isClosing_;) {
    keeperWakes_.wait_for(guard, std::chrono::nanoseconds(every));
    const uint64_t now = Now();
    if (isClosing_ || now < lookedAt_ + every * 9 / 10) continue;
    every = Work(now) ? kKeepOften : kKeepEvery;
    Settle(now);
    if (hasCards_) {
      SleepCards();
      Work(now);
      Settle(now);
    }
    Ring();
  }
}

/** What comes from now on is told by their descriptors; what has come until now is not. */
void Channel::SleepCards() {
  for (const auto& card : cards_)
    if (card) card->Sleep();
}

Announcement Channel::Announce() {
  Announcement own;
  own.cipher = options_.cipher;
  for (size_t link = 0; link < sockets_.count(); link++) {
    own.addresses.push_back(sockets_.address(link));
    own.cards.push_back(link < cards_.size() && cards_[link] ? cards_[link]->place() : CardPlace());
  }
  (void)!getrandom(&own.incarnation, sizeof(own.incarnation), 0);
  (void)!getrandom(own.key.data(), kKey, 0);
  return own;
}

void Channel::Meet(uint32_t node, const Meeting& meeting) {
  const std::lock_guard<std::mutex> guard(lock_);
  const uint64_t now = Now();
  Remove(node, now);
  std::vector<Other::Way> ways;
  size_t packet = kPacketMost;
  for (size_t link = 0; link < std::min(sockets_.count(), meeting.other.addresses.size()); link++) {
    const Address& own = sockets_.address(link);
    Address address = meeting.other.addresses[link];
    if (address.family() != own.family()) continue;
    if (address.NeedsScope()) address.v6.sin6_scope_id = own.v6.sin6_scope_id;
    packet = std::min(packet, DatagramMost(own, address));
    ways.push_back({link, address});
  }
  for (size_t link = 0; link < std::min(cards_.size(), meeting.other.cards.size()); link++) {
    const CardPlace& place = meeting.other.cards[link];
    if (!cards_[link] || place.packet < kCardPacketLeast || cards_[link]->place().packet < kCardPacketLeast) continue;
    packet = std::min<size_t>({packet, place.packet, cards_[link]->place().packet});
    ways.insert(ways.begin(), {link, {}, cards_[link].get(), CardTarget::Find(cards_[link]->device(), place)});
  }
  if (ways.empty()) return;
  std::string error;
  auto sealing = SealingFor(meeting, &error);
  // The other one will not talk in the clear, and there is no OpenSSL here: it is as if it were not there.
  if (!error.empty()) return;
  if (sealing) packet -= sealing->Overhead();
  auto other = std::make_unique<Other>(node, std::move(ways), std::move(sealing), &sockets_, static_cast<Listener*>(this));
  other->Begin({meeting.own.incarnation, meeting.other.incarnation, packet, options_.failAfter}, now);
  Push(Event::kJoined, node);
  Touch(other.get());
  others_[node] = std::move(other);
  Tick(now);
  Settle(now);
  Ring();
}

void Channel::Part(uint32_t node) {
  const std::lock_guard<std::mutex> guard(lock_);
  Remove(node, Now());
  Ring();
}

void Channel::Remove(uint32_t node, uint64_t now) {
  const auto found = others_.find(node);
  if (found == others_.end()) return;
  Work(now);
  Settle(now);
  found->second->peer->GiveUp();
  Push(Event::kLeft, node);
  last_ = nullptr;
  others_.erase(found);
}

bool Channel::UsesCard(uint32_t node) {
  const std::lock_guard<std::mutex> guard(lock_);
  const auto found = others_.find(node);
  return found != others_.end() && found->second->UsesCard();
}

Sent Channel::Send(uint32_t node, uint64_t tag, const uint8_t* bytes, size_t length, bool more) {
  if (length > kMessageMost) return Sent::kTooLong;
  const std::lock_guard<std::mutex> guard(lock_);
  if (node == options_.node) {
    Event event = {Event::kMessage, node, 0, {bytes, bytes + length}};
    events_.push(std::move(event));
    Told(node, tag, true);
    Ring();
    return Sent::kOk;
  }
  const auto found = others_.find(node);
  if (found == others_.end()) return Sent::kUnknown;
  Other* other = found->second.get();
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
  told_.push({Event::kNotSent, node, tag, {}});
  Ring();
}

void Channel::Pause(bool isPaused) {
  const std::lock_guard<std::mutex> guard(lock_);
  isPaused_ = isPaused;
  Ring();
}

void Channel::Flush() {
  const std::lock_guard<std::mutex> guard(lock_);
  Settle(Now());
}

bool Channel::Take(Event* event) {
  const std::lock_guard<std::mutex> guard(lock_);
  return TakeLocked(event);
}

/** Of what came since, the descriptor tells: to look for it before each sleep would cost a system call a message. */
bool Channel::TakeLocked(Event* event) {
  if (Pop(event)) return true;
  if (!hasSlept_) return false;
  hasSlept_ = false;
  const uint64_t now = Now();
  if (Work(now)) look_.Came(now);
  return Pop(event);
}

bool Channel::Next(Event* event) {
  std::unique_lock<std::mutex> guard(lock_);
  if (TakeLocked(event)) return true;
  uint64_t now = Now();
  sleptAt_ = now;
  Settle(now);
  for (const uint64_t until = look_.Begin(now); now < until; now = Now()) {
    // Another thread may have something to send, or the other program wait for this processor.
    guard.unlock();
    sched_yield();
    guard.lock();
    if (!Work(now)) continue;
    look_.Came(now);
    if (Pop(event)) return true;
    Settle(now);
  }
  look_.InVain();
  if (hasCards_) {
    SleepCards();
    if (Work(now) && Pop(event)) return true;
    Settle(now);
  }
  uint64_t rung;
  if (hasRung_ && !HasEvents()) hasRung_ = read(bell_, &rung, sizeof(rung)) < 0;
  hasSlept_ = true;
  return Pop(event);
}

void Channel::Await(int milliseconds) {
  // Somebody talks: to sleep in the socket itself is the quickest. The rest can wait for a moment.
  if (sockets_.count() == 1 && !hasCards_ && IsTalking() && milliseconds != 0) {
    if (!sockets_.Await()) return;
    const std::lock_guard<std::mutex> guard(lock_);
    const uint64_t now = Now();
    const bool isStale = now > lookedAt_ + kStale;
    lookedAt_ = now;
    if (isStale) return;
    sockets_.TakeAwaited(this);
    cameAt_ = now;
    look_.Came(now);
    hasSlept_ = false;
    if (now >= armedFor_) Tick(now);
    return;
  }
  epoll_event event;
  epoll_wait(epoll_, &event, 1, milliseconds);
}

/** Reads what has come, and does what is due. True if anything was there. */
bool Channel::Work(uint64_t now) {
  // Another thread may have looked since the time was taken.
  if (now > lookedAt_ + kStale) sockets_.Discard();
  lookedAt_ = now = std::max(now, lookedAt_);
  bool any = sockets_.Receive(this);
  for (const auto& card : cards_) {
    if (!card) continue;
    any = card->Receive([&](uint32_t mark, const uint8_t* bytes, size_t length) {
      for (const auto& [node, other] : others_) {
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
  for (const auto& [node, other] : others_) {
    if (other->peer->Due() <= now) {
      other->peer->Tick(now);
      sockets_.Send();
      Touch(other.get());
    }
    due = std::min(due, other->peer->Due());
  }
  Arm(due);
}

/** What is due earlier than that is found when the timer ends: each message moves it, and setting a timer is a system call. */
void Channel::Arm(uint64_t due) {
  if (due >= armedFor_) return;
  armedFor_ = due;
  itimerspec when = {};
  when.it_value.tv_sec = static_cast<time_t>(due / (1000 * kMillisecond));
  when.it_value.tv_nsec = static_cast<long>(due % (1000 * kMillisecond));
  timerfd_settime(timer_, TFD_TIMER_ABSTIME, &when, nullptr);
}

void Channel::Touch(Other* other) {
  if (other->isTouched) return;
  other->isTouched = true;
  touched_.push_back(other);
}

void Channel::Settle(uint64_t now) {
  for (Other* other : touched_) {
    other->isTouched = false;
    other->peer->Settle(now);
    if (other->peer->HasRoomAgain()) told_.push({Event::kWritable, other->node, 0, {}});
  }
  sockets_.Send();
  for (const Other* other : touched_) Arm(other->peer->Due());
  touched_.clear();
}

Other* Channel::Find(const Address& address) {
  if (last_ != nullptr && last_->IsAt(address)) return last_;
  for (const auto& [node, other] : others_)
    if (other->IsAt(address)) return last_ = other.get();
  return nullptr;
}

void Channel::Received(size_t link, const Address& from, const uint8_t* bytes, size_t length) {
  Other* other = Find(from);
  if (other == nullptr) return;
  other->Receive(link, bytes, length, lookedAt_);
  Touch(other);
}

void Channel::Message(uint32_t node, std::vector<uint8_t>* bytes) {
  Other* other = others_[node].get();
  other->unread += bytes->size() + kEventBytes;
  if (other->unread > kUnreadMost) other->peer->HoldBack(true);
  Event event = {Event::kMessage, node, 0, std::move(*bytes)};
  if (!spare_.empty()) {
    *bytes = std::move(spare_.back());
    spare_.pop_back();
  }
  events_.push(std::move(event));
}

void Channel::Told(uint32_t node, uint64_t tag, bool isDelivered) {
  told_.push({isDelivered ? Event::kDelivered : Event::kFailed, node, tag, {}});
}

void Channel::Push(Event::Kind kind, uint32_t node) { events_.push({kind, node, 0, {}}); }

bool Channel::Pop(Event* event) {
  if (event->bytes.capacity() > 0 && spare_.size() < kSpareMost) {
    event->bytes.clear();
    spare_.push_back(std::move(event->bytes));
  }
  if (!HasEvents()) return false;
  *event = told_.empty() ? events_.pop() : told_.pop();
  if (event->kind != Event::kMessage) return true;
  const auto found = others_.find(event->node);
  if (found == others_.end()) return true;
  Other* other = found->second.get();
  const size_t weight = event->bytes.size() + kEventBytes;
  // Of a program that has come back there may be messages from before.
  other->unread -= std::min(weight, other->unread);
  if (other->unread <= kUnreadMost / 2 && other->peer->HoldBack(false)) Touch(other);
  return true;
}

void Channel::Remind() {
  const std::lock_guard<std::mutex> guard(lock_);
  const uint64_t one = 1;
  hasRung_ = write(bell_, &one, sizeof(one)) > 0 || hasRung_;
}

/** For who sleeps while somebody else has found something. */
void Channel::Ring() {
  if (!HasEvents() || hasRung_) return;
  const uint64_t one = 1;
  hasRung_ = write(bell_, &one, sizeof(one)) > 0;
}

}  // namespace chorale::direct
