#pragma once

#include <array>
#include <utility>
#include <vector>

#include "../endpoints.h"
#include "verbs_peer.h"
#include "verbs_queues.h"

namespace chorale {

/** An Error with this code and text. */
Napi::Error ErrorOf(Napi::Env env, const VerbsError& error);

/** The device of a VerbsDevice. Throws for any other value, or if it is closed. */
std::shared_ptr<VerbsDevice> DeviceArgument(Napi::Value value);

/** Continues the counters of endpoints.h. kVerbsCounterNames has the names in the same order. */
enum VerbsCounter {
  kSendPeerUnknown = kCounters,
  kSentFragmented,
  kReceivedFragmented,
  kFragmentsLost,
  kQueueFailures,
  kVerbsCounters,
};
constexpr const char* kVerbsCounterNames[] = {"sendPeerUnknown", "sentInPieces", "receivedInPieces", "piecesLost", "queueFailures"};

/**
 * Carries a node's frames as RDMA datagrams, directly from and into the frame memory. It lives as long as the transport; its queues
 * can fail, and are attached separately. One wake-up is one call into JavaScript, `onReceive(count)`, with `count` frames described in
 * the shared arrays; one `flush(count)` sends the shared transmit queue.
 */
class VerbsEndpoints : public Wrapped<VerbsEndpoints>, Endpoints {
 public:
  static void Define(Napi::Object exports);
  explicit VerbsEndpoints(const Napi::CallbackInfo& info);
  ~VerbsEndpoints() override;

 private:
  // Methods called from JavaScript (verbs_endpoints.cc).
  void SetCryptor(Napi::Value cryptor);
  uint32_t Attach(Napi::Value on, uint32_t qkey);
  void SetPeers(Napi::Array list);
  void Reach(Napi::Value number, Napi::Value address, bool isNewIncarnation);
  void Start();
  void Close();
  uint32_t DiscardPending();

  bool isWorking() const { return queues_ != nullptr && !hasFailed_; }
  void Detach();
  void Watch();
  void ScheduleEvent();

  // Other nodes (verbs_peers.cc).
  class Search;
  void Resolve(VerbsPeer* peer);
  void Found(uint32_t number, const std::shared_ptr<VerbsDevice>& device, const VerbsAddress& place, verbs::AddressHandle* address);
  void Retire(VerbsPeer* peer);
  void Forget(std::unique_ptr<VerbsPeer> peer);
  void ForgetAddresses(const VerbsDevice& device);

  // Receiving (verbs_receive.cc).
  /** Arms the queue, so that later arrivals raise an event. Returns whether something has arrived already. */
  bool PollBeforeSleep();
  void BeforeLoopWaits();
  void OnEvent();
  void Settle();
  void WaitForRing();
  void Receive();
  void PostMore();
  void Post(const int32_t* frames, int count);
  void Accept(const verbs::Completion& completion);
  void Join(VerbsPeer* peer, int32_t slot, uint32_t bytes, const Fragment& fragment);
  void DropFragments(VerbsPeer* peer);
  bool Keep(int32_t slot);
  void HandOver(VerbsPeer* peer, int32_t frame, uint32_t length, bool isPosted);
  void Decrypt(VerbsPeer* peer, int32_t frame, uint32_t length, bool isPosted);
  void GiveBack(int32_t frame, bool isPosted);
  void PostAgain();

  // Sending (verbs_send.cc).
  /** The source bytes of a transmit entry. */
  struct Outgoing {
    uint8_t* bytes;
    uint32_t length;
    /** Held until all its sends have completed; -1: none. */
    int32_t frame;
    int32_t to;
    uint32_t requests;
  };
  void SendQueued(uint32_t count);
  Outgoing Prepare(const int32_t* entry);
  Outgoing Copy(const uint8_t* bytes, uint32_t length, int32_t to);
  void SendAll(uint32_t count);
  void Queue(Outgoing* outgoing, VerbsPeer* peer);
  void QueueRequest(const VerbsPeer& peer, const uint8_t* bytes, uint32_t length, const Fragment& fragment);
  void PostChain();
  bool HasRoom(uint32_t requests);
  void DropWhenSent(const Outgoing& outgoing);
  void TakeSent();
  void SendReply(const Reply& reply, VerbsPeer* peer);

  static constexpr int kBatch = 64;
  static constexpr int kMaxReceive = 1024 + kBatch;
  static constexpr uint32_t kMaxChain = 128;
  /** Requested queue sizes; the device may grant less. */
  static constexpr uint32_t kReceives = 4096;
  static constexpr uint32_t kSends = 8192;

  bool isStarted_ = false;
  bool isClosed_ = false;

  // State of the attached queues.
  std::unique_ptr<VerbsQueues> queues_;
  std::unique_ptr<LoopHandles> handles_;
  uv_idle_t* idle_ = nullptr;
  uint32_t key_ = 0;
  /** Failed queues are no longer used; the owner is notified from the event loop. */
  bool hasFailed_ = false;
  bool wasReported_ = false;

  /** Indexed by the sender number in each packet. */
  std::array<std::unique_ptr<VerbsPeer>, kMaxPeers> peers_;
  /** The multicast recipients, in sending order. */
  std::vector<VerbsPeer*> order_;
  /** Handles that the card may use until it has done the request with this number; oldest first. */
  std::vector<std::pair<verbs::AddressHandle*, uint64_t>> oldAddresses_;

  // Receiving.
  /** A posted frame belongs to the card. */
  std::vector<uint8_t> isPosted_;
  uint32_t posted_ = 0;
  /** Registered memory for the routing header and the overflow of received packets. It is never read. */
  std::shared_ptr<Mapping> scratch_;
  uint32_t scratchKey_ = 0;
  verbs::Completion completions_[kBatch];
  int taken_ = 0;
  int count_ = 0;
  /** Frames to repost once the current batch has been processed. */
  int32_t again_[kBatch];
  int againCount_ = 0;

  // Sending. Requests are numbered from 1 on in the order in which they are posted.
  uint64_t sent_ = 0;
  uint64_t done_ = 0;
  uint8_t fragmentCounter_ = 0;
  uint32_t chain_ = 0;
  Outgoing outgoing_[kMaxTransmit];
  verbs::SendRequest requests_[kMaxChain];
  verbs::Element elements_[kMaxChain];
  struct Held {
    int32_t frame;
    uint64_t until;
  };
  /** A ring buffer of the frames that the card may still read. Each has a request in flight, except those of a failed flush. */
  std::vector<Held> held_;
  size_t heldFirst_ = 0;
  size_t heldCount_ = 0;
};

}  // namespace chorale
