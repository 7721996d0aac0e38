#pragma once

#include <algorithm>
#include <chrono>
#include <vector>

#include "../udp/address.h"

namespace chorale {

/**
 * The hosts that need the legacy form of an inline key (core/net/cryptography.md). Each host is answered in the form that it uses, so that
 * earlier versions of Chorale and Corosync both understand this node.
 */
class LegacyHosts {
 public:
  /** Notes the form of a host's packet. True if the host is to be sent another form from now on. */
  bool Note(const Address& from, bool isLegacy) {
    auto host = std::find_if(hosts_.begin(), hosts_.end(), [&](const Host& one) { return SameHost(one.address, from); });
    if (host == hosts_.end()) host = hosts_.insert(host, Host{from, false, {}});
    const auto now = std::chrono::steady_clock::now();
    if (!isLegacy) host->standardUntil = now + kStandardHolds;
    const bool wasLegacy = host->isLegacy;
    host->isLegacy = isLegacy && now >= host->standardUntil;
    return host->isLegacy != wasLegacy;
  }

  bool Has(const Address& address) const {
    return std::any_of(hosts_.begin(), hosts_.end(),
                       [&](const Host& one) { return one.isLegacy && SameHost(one.address, address); });
  }

 private:
  /** Two upgraded nodes would otherwise keep echoing the legacy form to each other. */
  static constexpr std::chrono::seconds kStandardHolds{2};

  struct Host {
    Address address;
    bool isLegacy;
    std::chrono::steady_clock::time_point standardUntil;
  };
  std::vector<Host> hosts_;
};

}  // namespace chorale
