#pragma once

#include <napi.h>

namespace chorale {

/**
 * Lease packets travel to the ring's own UDP port, and a second socket on that port receives them, so that a thread can answer while
 * the ring's event loop is busy. The kernel tells the two kinds apart by the first eight bytes (core/daemon/leases/packet.ts).
 */

/** Lets a lease socket join the port of this bound socket. Until one does, lease packets are dropped. */
void ShareWithLeases(int fd);

/** `openLeaseSocket(options)`: the descriptor of a lease socket beside the ring's socket of the same address and port. */
Napi::Value OpenLeaseSocket(const Napi::CallbackInfo& info);

}  // namespace chorale
