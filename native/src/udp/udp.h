#pragma once

#include <sys/epoll.h>

#include <vector>

#include "address.h"
#include "../endpoints.h"
#include "knet_fragments.h"
#include "suspect_senders.h"
#include "udp_socket.h"

namespace chorale {

/**
 * The UDP sockets of one node, polled together. One readiness event is one call into JavaScript, `onReceive(count)`,
 * with `count` frames described in the shared arrays; one `flush(count)` sends what the shared transmit queue describes.
 */
class UdpEndpoints : public Wrapped<UdpEndpoints>, Endpoints {
 public:
  static void Define(Napi::Object exports);
  explicit UdpEndpoints(const Napi::CallbackInfo& info);
  ~UdpEndpoints() override;
  void CloseSockets();

 private:
  struct Destination {
    Address address;
    bool inAll;
  };

  // Methods called from JavaScript (udp.cc).
  Napi::Value Bind(Napi::Object options);
  template <bool kJoins>
  void Membership(uint32_t socket, Napi::Value group, Napi::Value local);
  void SetMulticastOptions(uint32_t socket, Napi::Value local, int hops, bool loop);
  void SetDestinations(Napi::Array list);
  void SetSources(Napi::Array list, bool only);
  void DropOwn(Napi::Value address, int port);
  void SetCryptor(Napi::Value cryptor);
  Napi::Value TakeSuspects();
  void Start();
  void CloseFromScript();

  UdpSocket& SocketAt(uint32_t number);

  // Receiving (udp_receive.cc).
  static void OnPoll(uv_poll_t* handle, int status, int events);
  void WaitForRing();
  bool AreOurs(const epoll_event* events, int count) const;
  bool Receive();
  int Read(UdpSocket& socket, Received* out, int limit, bool* drained);
  int Prepare(const UdpSocket& socket, int limit);
  int Accept(int arrived, const UdpSocket& socket, Received* out);
  int Split(int message, uint32_t segment, const Received& like, Received* out, int taken);
  int32_t Place(int message, uint32_t offset, uint32_t length);
  int32_t Decrypt(int message, uint32_t offset, uint32_t* length, int32_t own, const Received& like);
  void ReadRefusals(const UdpSocket& socket);
  void SendReply(const Reply& reply, const Address& sender, int socket);
  bool Discard(UdpSocket& socket, uint32_t batches, Counter counter);
  int Append(const Received* from, int howMany, int count);
  double DiscardPending();
  bool IsOwn(const Address& from) const;
  int SourceOf(const Address& from);

  // Sending (udp_send.cc).
  void SendQueued(uint32_t count);
  uint32_t Prepare(uint32_t from, uint32_t count);
  bool PointAt(uint32_t entry);
  void EncryptEntries(uint32_t from, uint32_t to, size_t packets);
  void SendRange(uint32_t from, uint32_t to);
  uint32_t ServeNext(uint32_t from, uint32_t to, Destination** next);
  bool Reaches(uint32_t entry, const Destination& destination) const;
  template <typename Alike>
  uint32_t RunLength(uint32_t at, uint32_t to, UdpSocket& socket, Alike alike) const;
  void QueueRun(UdpSocket* socket, Destination* destination, uint32_t at, uint32_t frames);
  void QueueMessage(UdpSocket* socket, Destination* destination, uint32_t at, uint32_t frames);
  void Submit();
  void SendUnsegmented(int message);
  void CountSendError(int error, size_t datagrams);

  static constexpr int kReceiveBatch = 64;
  static constexpr int kFirstBatch = 8;
  static constexpr int kTokenBatch = 16;
  /** Datagrams that the kernel may coalesce into one message. */
  static constexpr int kMaxCoalesced = 128;
  /** A wake-up stops reading after this many frames; the last batch may exceed it. */
  static constexpr int kMaxData = 1024;
  static constexpr int kMaxReceive = kMaxData + kReceiveBatch * kMaxCoalesced + kTokenBatch;
  /** Bytes that JavaScript may put in front of an entry's part of a frame. */
  static constexpr size_t kMaxHead = 32;
  static constexpr uint32_t kMaxSources = kMaxArrayLength;
  static constexpr int kSendBatch = 256;
  /** The kernel's limits for one GSO send. */
  static constexpr uint32_t kMaxSegments = 64;
  static constexpr size_t kMaxSegmentedBytes = 65000;

  std::vector<std::unique_ptr<UdpSocket>> sockets_;
  std::vector<Destination> destinations_;
  std::vector<Address> sources_;
  SuspectSenders suspects_;
  /** Exists from the start until the close. */
  std::unique_ptr<LoopHandles> handles_;
  /** Datagrams from this address are dropped as this node's own copies. Unset if its length is 0. */
  Address own_;
  size_t lastSource_ = 0;
  bool filter_ = false;
  bool closed_ = false;
  /** The event loop iteration in which all sockets were drained; its other events can be skipped. */
  uint64_t drainedRound_ = UINT64_MAX;

  // Views of `shared_`.
  int32_t* origins_ = nullptr;
  int32_t* receivedOn_ = nullptr;
  int32_t* fragmentBytes_ = nullptr;
  int32_t* refused_ = nullptr;
  uint8_t* heads_ = nullptr;

  /** Tokens read, waiting until the data sent before them has been handed over. */
  Received tokens_[kTokenBatch];
  int tokenCount_ = 0;
  int tokenWaits_ = 0;

  struct Reading;
  struct Sending;
  std::unique_ptr<Reading> reading_;
  std::unique_ptr<Sending> sending_;
};

}  // namespace chorale
