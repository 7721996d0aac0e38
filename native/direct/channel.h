#pragma once

#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "../src/adaptive_poll.h"
#include "group.h"
#include "remote.h"
#include "queue.h"
#include "sockets.h"

namespace chorale::direct {

/** An event for the program. */
struct Event {
  enum Kind : uint32_t { kMessage = 1, kDelivered, kFailed, kJoined, kLeft, kWritable, kNotSent };
  Kind kind;
  uint32_t node;
  /** For `kDelivered`, `kFailed` and `kNotSent`: the tag that was passed to `Send`. */
  uint64_t tag;
  std::vector<uint8_t> bytes;
};

enum class Sent { kOk, kFull, kUnknown, kTooLong };

struct ChannelOptions {
  /** This node. */
  uint32_t node;
  std::vector<Address> addresses;
  /** 0 selects any free port. */
  uint16_t port;
  Cipher cipher;
  /** Nanoseconds. */
  uint64_t failAfter;
  /** Busy polling time before sleeping, in nanoseconds; 0 disables it. */
  uint64_t pollTime;
};

/**
 * Exchanges messages with other programs. Thread-safe. A background thread services the sockets while the program is busy, so that
 * acknowledgements leave in time and only a dead or stopped program fails to answer.
 */
class Channel : private Receiver, private Listener {
 public:
  /** Returns null and sets `error` on failure. */
  static std::unique_ptr<Channel> Open(const ChannelOptions& options, std::string* error);
  ~Channel() override;

  /** Readable when `Next` may have something. */
  int fd() const { return epoll_; }
  /** Makes `fd` readable whenever the given descriptor is. */
  bool Listen(int other);
  /** Each announcement has a new random incarnation and key. */
  Announcement Announce();
  /** Makes the next announcement replace the keys of all pairings. An encrypted channel stays encrypted. */
  void Renew(Cipher cipher);

  void AddPeer(uint32_t node, const Pairing& pairing);
  /** The peer's received messages are delivered first; undelivered messages to it fail. */
  void RemovePeer(uint32_t node);

  /** Whether packets to the node currently use an RDMA card. */
  bool UsesCard(uint32_t node);
  /** Sends at once, or, with `more`, at the next call without it. After `kFull`, retry on `kWritable`. */
  Sent Send(uint32_t node, uint64_t tag, const uint8_t* bytes, size_t length, bool more);
  /** Queues a `kNotSent` behind the results of earlier messages, for a caller that reports its own failures in order with those. */
  void ReportNotSent(uint32_t node, uint64_t tag);
  /** While paused, message, join and leave events are withheld. Senders get back-pressure once the queue is full. */
  void Pause(bool isPaused);
  /** Sends what `more` has held back. */
  void Flush();
  /** Gets the next event; returns false if there is none after brief polling. The next call with `event` reuses its memory. */
  bool Next(Event* event);
  /** Sleeps until `Next` may have an event, or for `milliseconds` (-1: no timeout). Faster than polling the descriptor. */
  void Await(int milliseconds);
  /** Whether a packet arrived so recently that more are expected. */
  bool IsActive() const { return sleptAt_ - cameAt_ < kActiveTime; }
  /** Keeps the descriptor readable until `Next` returns false. */
  void Remind();
  /** Like `Next`, but does not busy-poll or send acknowledgements, which can then be piggybacked on the program's reply. */
  bool Take(Event* event);

 private:
  explicit Channel(const ChannelOptions& options);
  bool Prepare(std::string* error);
  void RunBackground();

  // These require the lock.
  bool Work(uint64_t now);
  void Tick(uint64_t now);
  void SleepCards();
  void Settle(uint64_t now);
  void Arm(uint64_t due);
  void Touch(Remote* other);
  Remote* Find(const Address& address);
  void Remove(uint32_t node, uint64_t now);
  bool TakeLocked(Event* event);
  void Push(Event::Kind kind, uint32_t node);
  bool Pop(Event* event);
  void Notify();
  /** In nanoseconds. */
  static constexpr uint64_t kActiveTime = 2 * kMillisecond;
  bool HasEvents() const { return !results_.empty() || (!events_.empty() && !isPaused_); }

  void Received(size_t link, const Address& from, const uint8_t* bytes, size_t length) override;
  void Message(uint32_t node, std::vector<uint8_t>* bytes) override;
  void Completed(uint32_t node, uint64_t tag, bool isDelivered) override;

  const ChannelOptions options_;
  Cipher cipher_ = options_.cipher;
  uint32_t generation_ = 1;
  const std::shared_ptr<ClockGaps> gaps_ = std::make_shared<ClockGaps>();
  std::mutex lock_;
  Sockets sockets_;
  /** For each socket's address; null where no RDMA card has it. */
  std::vector<std::unique_ptr<Card>> cards_;
  bool hasCards_ = false;
  OwnedFd epoll_;
  OwnedFd timer_;
  /** Readable while there are events that this program has not been woken for. */
  OwnedFd wakeFd_;
  bool isNotified_ = false;
  /** `Next` has returned false, so the program has slept or done other work since. */
  bool hasSlept_ = true;
  uint64_t armedFor_ = UINT64_MAX;
  /** Time of the last poll for packets. */
  uint64_t polledAt_;
  uint64_t cameAt_ = 0;
  uint64_t sleptAt_ = 0;
  adaptive_poll poll_{};

  std::map<uint32_t, std::unique_ptr<Remote>> remotes_;
  /** The sender of the last datagram, which probably sends the next one too. */
  Remote* last_ = nullptr;
  std::vector<Remote*> touched_;
  Queue<Event> events_;
  /** Delivery results of this program's messages. They are reported even while the channel is paused. */
  Queue<Event> results_;
  bool isPaused_ = false;
  /** Buffers of consumed messages, for reuse. */
  std::vector<std::vector<uint8_t>> spare_;

  std::thread background_;
  std::condition_variable backgroundWakes_;
  bool isClosing_ = false;
  const int process_;
};

}  // namespace chorale::direct
