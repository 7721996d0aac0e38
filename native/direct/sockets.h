#pragma once

#include <netinet/in.h>
#include <sys/socket.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "../src/udp/address.h"
#include "../src/owned_fd.h"

namespace chorale::direct {

/** Receives datagrams from Sockets. */
class Receiver {
 public:
  virtual ~Receiver() = default;
  virtual void Received(size_t link, const Address& from, const uint8_t* bytes, size_t length) = 0;
};

/** One UDP socket for each of this node's addresses. Bursts use GSO and GRO where the kernel supports them. */
class Sockets {
 public:
  /** Maximum number of queued datagrams. */
  static constexpr size_t kMaxWaiting = 256;

  Sockets();

  /** Sets `error` on failure. A `port` of 0 selects any free port. */
  bool Open(const std::vector<Address>& addresses, uint16_t port, std::string* error);
  size_t count() const { return sockets_.size(); }
  int fd(size_t link) const { return sockets_[link]->fd; }
  /** The bound address, including the port. */
  const Address& address(size_t link) const { return sockets_[link]->bound; }

  /** Reads a bounded number of pending datagrams. Returns false if there was none. */
  bool Receive(Receiver* receiver);
  /**
   * Blocks on the only socket for a few milliseconds at most; `TakeAwaited` then delivers the datagram. Another thread may read
   * meanwhile.
   */
  bool Await();
  void TakeAwaited(Receiver* receiver);
  /** Discards all pending datagrams. */
  void Discard();

  /** The bytes must stay valid until `Send`, which is also called when the queue is full. */
  void Queue(size_t link, const Address& to, const uint8_t* bytes, size_t length);
  void Send();

 private:
  struct Socket {
    OwnedFd fd;
    Address bound;
    bool sendsBursts = true;
  };
  struct Waiting {
    size_t link;
    const Address* to;
    iovec part;
  };
  struct Reading;

  int Read(const Socket& socket);
  static void Deliver(Reading* reading, size_t link, int arrived, Receiver* receiver);
  size_t RunFrom(size_t first) const;
  void SendRun(size_t first, size_t count);

  std::vector<std::unique_ptr<Socket>> sockets_;
  std::shared_ptr<Reading> reading_;
  std::shared_ptr<Reading> awaited_;
  std::vector<Waiting> waiting_;
};

/** The largest UDP payload that avoids IP fragmentation between two addresses, by this machine's path MTU. */
size_t MaxDatagramBytes(const Address& from, const Address& to);

}  // namespace chorale::direct
