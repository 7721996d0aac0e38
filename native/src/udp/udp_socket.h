#pragma once

#include <napi.h>

#include <cstdint>

#include "../owned_fd.h"
#include "address.h"

namespace chorale {

/** The traffic that a socket receives. */
enum class Role { kData, kToken, kSend };

/** One UDP socket of a node. */
struct UdpSocket {
  OwnedFd fd;
  int index = 0;
  Role role = Role::kSend;
  /** Longest datagram of a burst that the kernel is asked to segment; 0 for none. */
  uint32_t maxSegment = 0;
  /** GSO is suspended after a refusal: until when (monotonic clock) and for how long, in milliseconds. */
  int64_t segmentsAfter = 0;
  int64_t refusedFor = 0;
  /** The kernel may hand over a burst of one sender as one datagram (GRO). */
  bool coalesces = false;
  /** Data and tokens of a sender come from one port, in their order. */
  bool onePort = false;
  /** Consecutive knet fragments are delivered as one run. */
  bool joinsFragments = false;
  /** The kernel reports ICMP errors (IP_RECVERR). */
  bool reportsRefusals = false;
  Address local;

  /** Whether GSO may be used now. A refusal can be temporary: the MTU, the route or the card may change. */
  bool Segments();
  void RefusedToSegment();
  bool receives() const { return role != Role::kSend; }
};

/** Throws unless `text` is a numeric address and `port` is in range. */
Address AddressArgument(Napi::Value text, int port);

/** A link-local address without a scope id gets that of the interface which has the address `scopeOf`. Throws. */
void GiveScope(Napi::Value scopeOf, Address* address);

/** Opens, configures and binds a socket from `options` (NativeSocketOptions in core/platform/native.ts). Throws. */
void OpenSocket(Napi::Object options, UdpSocket* socket, bool forLeases = false);

/** Returns NativeSocket of core/platform/native.ts. */
Napi::Object DescribeSocket(Napi::Env env, const UdpSocket& socket);

/** Joins or leaves a multicast group on the interface that has `local`. Throws. */
void ChangeMembership(Napi::Env env, const UdpSocket& socket, const Address& group, const Address& local, bool join);

/** Sets the multicast interface (the one that has `local`), the hop limit and loopback. Throws. */
void SetMulticast(Napi::Env env, const UdpSocket& socket, const Address& local, int hops, bool loop);

/** Lets a lease socket (lease_socket.cc) join the port of this bound socket. Until one does, lease packets are dropped. */
void ShareWithLeases(int fd);

}  // namespace chorale
