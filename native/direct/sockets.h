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

/** Who is told of datagrams. */
class Receiver {
 public:
  virtual ~Receiver() = default;
  virtual void Received(size_t link, const Address& from, const uint8_t* bytes, size_t length) = 0;
};

/** UDP sockets, one on each of this node's addresses. Bursts to one place leave, and come, in one piece where the kernel can. */
class Sockets {
 public:
  /** So many datagrams wait at the most. */
  static constexpr size_t kWaitingMost = 256;

  Sockets();

  /** A system error's text in `error` if it fails. `port` 0: any free one. */
  bool Open(const std::vector<Address>& addresses, uint16_t port, std::string* error);
  size_t count() const { return sockets_.size(); }
  int fd(size_t link) const { return sockets_[link]->fd; }
  /** With its port. */
  const Address& address(size_t link) const { return sockets_[link]->bound; }

  /** Reads what there is, but no flood for ever. False if there was nothing. */
  bool Receive(Receiver* receiver);
  /** Sleeps until a datagram comes on the only socket, some milliseconds at the most. Then `TakeAwaited` gives it; another thread may read meanwhile. */
  bool Await();
  void TakeAwaited(Receiver* receiver);
  /** Throws away what there is. */
  void Discard();

  /** Its bytes stay where they are until `Send`, which may come by itself. */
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

/** Longest datagram that goes from one address to the other without being cut on its way, as far as this machine knows. */
size_t DatagramMost(const Address& from, const Address& to);

}  // namespace chorale::direct
