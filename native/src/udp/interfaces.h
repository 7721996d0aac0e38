#pragma once

#include <string>

#include "address.h"

namespace chorale {

/** The interface that holds an address. */
struct Interface {
  /** The interface's own name, even if the address has a label such as `ib0:1`. */
  std::string name;
  unsigned index = 0;
  bool up = false;
  bool multicast = false;
  /** 0 if it is not known. */
  int mtu = 0;
};

/** 1 if an interface has this address (one that is up is preferred), 0 if none has, -1 with errno if that is unknown. */
int FindInterface(const Address& address, Interface* out);

}  // namespace chorale
