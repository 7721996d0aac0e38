#pragma once

#include <string>

#include "address.h"

namespace chorale {

/** The interface that holds an address. */
struct Interface {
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
