/*
 * Lease packets travel to the ring's own UDP port, and a second socket on that port receives them, so that a thread can answer while
 * the ring's event loop is busy. The kernel tells the two kinds apart by the first eight bytes (core/daemon/leases/packet.ts).
 */

#include <linux/filter.h>
#include <netinet/udp.h>
#include <sys/socket.h>

#include <cerrno>
#include <iterator>
#include <string>

#include "../binding.h"
#include "udp_socket.h"

namespace chorale {

namespace {

/** "ChoLease" as the filter reads it: big-endian. */
constexpr uint32_t kMagicHigh = 0x43686f4c;
constexpr uint32_t kMagicLow = 0x65617365;
/** Places in the port's SO_REUSEPORT group, which follow the order of binding. */
constexpr uint32_t kRingSocket = 0;
constexpr uint32_t kLeaseSocket = 1;
/** Differs from the ring's, so that the receiver's GRO never merges a lease packet into a burst of frames. */
constexpr int kHopLimit = 253;

/** Attaches a program that returns `lease` for a packet with the magic at `offset`, and `other` for all others. */
bool Attach(int fd, int option, uint32_t offset, uint32_t lease, uint32_t other) {
  sock_filter code[] = {
      // A load past the end would return 0.
      BPF_STMT(BPF_LD | BPF_W | BPF_LEN, 0),
      BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, offset + 8, 0, 5),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offset),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, kMagicHigh, 0, 3),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offset + 4),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, kMagicLow, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, lease),
      BPF_STMT(BPF_RET | BPF_K, other),
  };
  const sock_fprog program{static_cast<unsigned short>(std::size(code)), code};
  return setsockopt(fd, SOL_SOCKET, option, &program, sizeof(program)) == 0;
}

}  // namespace

void ShareWithLeases(int fd) {
  // Set after the bind, so that a second daemon still finds the port in use. Without either, the token alone renews leases.
  const int on = 1;
  setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof(on));
  Attach(fd, SO_ATTACH_FILTER, sizeof(udphdr), 0, UINT32_MAX);
}

/** `openLeaseSocket(options)`: the descriptor of a lease socket beside the ring's socket of the same address and port. */
static int OpenLeaseSocket(Napi::Env env, Napi::Object options) {
  UdpSocket socket;
  OpenSocket(options, &socket, true);
  if (!Attach(socket.fd, SO_ATTACH_REUSEPORT_CBPF, 0, kLeaseSocket, kRingSocket))
    throw SystemError(env, errno, "setsockopt", "SO_ATTACH_REUSEPORT_CBPF");
  const bool v4 = socket.local.family() == AF_INET;
  setsockopt(socket.fd, v4 ? IPPROTO_IP : IPPROTO_IPV6, v4 ? IP_TTL : IPV6_UNICAST_HOPS, &kHopLimit, sizeof(kHopLimit));
  return socket.fd.Release();
}

static const Exports kLeaseSocketExports([](Napi::Object exports) { Export<OpenLeaseSocket>(exports, "openLeaseSocket"); });

}  // namespace chorale
