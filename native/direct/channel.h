#pragma once

#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "group.h"
#include "look.h"
#include "other.h"
#include "queue.h"
#include "sockets.h"

namespace chorale::direct {

/** What a program is told. */
struct Event {
  enum Kind : uint32_t { kMessage = 1, kDelivered, kFailed, kJoined, kLeft, kWritable, kNotSent };
  Kind kind;
  uint32_t node;
  /** Of `kDelivered`, `kFailed` and `kNotSent`: what the program gave to `Send`. */
  uint64_t tag;
  std::vector<uint8_t> bytes;
};

enum class Sent { kOk, kFull, kUnknown, kTooLong };

struct ChannelOptions {
  /** This node. */
  uint32_t node;
  std::vector<Address> addresses;
  /** 0: any free one. */
  uint16_t port;
  Cipher cipher;
  /** Nanoseconds. */
  uint64_t failAfter;
  /** How long to look for an answer before going to sleep, in nanoseconds; 0: not at all. */
  uint64_t look;
};

/**
 * Messages between this program and others, over sockets. May be called by several threads. One more looks after the sockets while the program is
 * busy with something else: so the others hear in time what has arrived, and only a program that is gone, or stopped, does not answer.
 */
class Channel : private Receiver, private Listener {
 public:
  /** Null with `error` set if that is not possible. */
  static std::unique_ptr<Channel> Open(const ChannelOptions& options, std::string* error);
  ~Channel() override;

  /** Readable when `Next` may have something. */
  int fd() const { return epoll_; }
  /** Has `fd` readable also while another descriptor is. */
  bool Listen(int other);
  /** With new random numbers each time. */
  Announcement Announce();

  void Meet(uint32_t node, const Meeting& meeting);
  /** What it has sent comes first, and what was not delivered to it fails. */
  void Part(uint32_t node);

  /** Whether packets go there through an RDMA card now. */
  bool UsesCard(uint32_t node);
  /** It leaves at once, or with `more` at the next call without. `kFull`: try again after `kWritable`. */
  Sent Send(uint32_t node, uint64_t tag, const uint8_t* bytes, size_t length, bool more);
  /** Queues a `kNotSent` behind the results of earlier messages, for a caller that reports its own failures in order with those. */
  void ReportNotSent(uint32_t node, uint64_t tag);
  /** While it is paused the program is told of no messages, nor who comes and goes: senders wait when enough has gathered. */
  void Pause(bool isPaused);
  /** Sends what `more` has held back. */
  void Flush();
  /** The next event; false if there is none, after a short look for one. Its memory is used again by the next call with it. */
  bool Next(Event* event);
  /** Sleeps until `Next` may have something, or for `milliseconds`; -1: for ever. Quicker than to poll the descriptor. */
  void Await(int milliseconds);
  /** Somebody has sent something so lately that more is about to come. */
  bool IsTalking() const { return sleptAt_ - cameAt_ < kTalks; }
  /** Has the descriptor readable until `Next` has found nothing. */
  void Remind();
  /** The same without a look, and without telling others yet what has arrived: the program may answer. */
  bool Take(Event* event);

 private:
  explicit Channel(const ChannelOptions& options);
  bool Prepare(std::string* error);
  void Keep();

  // With the lock.
  bool Work(uint64_t now);
  void Tick(uint64_t now);
  void SleepCards();
  void Settle(uint64_t now);
  void Arm(uint64_t due);
  void Touch(Other* other);
  Other* Find(const Address& address);
  void Remove(uint32_t node, uint64_t now);
  bool TakeLocked(Event* event);
  void Push(Event::Kind kind, uint32_t node);
  bool Pop(Event* event);
  void Ring();
  /** In nanoseconds. */
  static constexpr uint64_t kTalks = 2 * kMillisecond;
  bool HasEvents() const { return !told_.empty() || (!events_.empty() && !isPaused_); }

  void Received(size_t link, const Address& from, const uint8_t* bytes, size_t length) override;
  void Message(uint32_t node, std::vector<uint8_t>* bytes) override;
  void Told(uint32_t node, uint64_t tag, bool isDelivered) override;

  const ChannelOptions options_;
  std::mutex lock_;
  Sockets sockets_;
  /** For each socket's address; null where no RDMA card has it. */
  std::vector<std::unique_ptr<Card>> cards_;
  bool hasCards_ = false;
  OwnedFd epoll_;
  OwnedFd timer_;
  /** Readable while there are events that this program has not been woken for. */
  OwnedFd bell_;
  bool hasRung_ = false;
  /** The program was told that there is nothing: it has slept, or done something else. */
  bool hasSlept_ = true;
  uint64_t armedFor_ = UINT64_MAX;
  /** When somebody has last looked for packets; now, while it does. */
  uint64_t lookedAt_;
  uint64_t cameAt_ = 0;
  uint64_t sleptAt_ = 0;
  Look look_;

  std::map<uint32_t, std::unique_ptr<Other>> others_;
  /** Who sent the last datagram: most likely the next one too. */
  Other* last_ = nullptr;
  std::vector<Other*> touched_;
  Queue<Event> events_;
  /** What became of this program's own messages: also for who reads no others. */
  Queue<Event> told_;
  bool isPaused_ = false;
  /** Memory of messages that were read. */
  std::vector<std::vector<uint8_t>> spare_;

  std::thread keeper_;
  std::condition_variable keeperWakes_;
  bool isClosing_ = false;
  const int process_;
};

}  // namespace chorale::direct
