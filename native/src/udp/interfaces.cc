#include "interfaces.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <cstring>

namespace chorale {

namespace {

/** All of 127/8 is reachable through the one interface that holds an address of it. */
bool Holds(const ifaddrs& entry, const Address& wanted) {
  if (entry.ifa_addr == nullptr || entry.ifa_addr->sa_family != wanted.family()) return false;
  Address held;
  held.length = wanted.length;
  std::memcpy(&held.base, entry.ifa_addr, wanted.length);
  if (SameHost(held, wanted)) return true;
  if (wanted.family() != AF_INET || (entry.ifa_flags & IFF_LOOPBACK) == 0 || entry.ifa_netmask == nullptr) return false;
  const in_addr_t mask = reinterpret_cast<const sockaddr_in*>(entry.ifa_netmask)->sin_addr.s_addr;
  return ((held.v4.sin_addr.s_addr ^ wanted.v4.sin_addr.s_addr) & mask) == 0;
}

int MtuOf(const std::string& name) {
  const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd == -1) return 0;
  ifreq request{};
  name.copy(request.ifr_name, IFNAMSIZ - 1);
  const bool known = ioctl(fd, SIOCGIFMTU, &request) == 0;
  close(fd);
  return known ? request.ifr_mtu : 0;
}

}  // namespace

int FindInterface(const Address& address, Interface* out) {
  ifaddrs* list = nullptr;
  if (getifaddrs(&list) != 0) return -1;
  int found = 0;
  for (const ifaddrs* entry = list; entry != nullptr && !(found == 1 && out->up); entry = entry->ifa_next) {
    if (!Holds(*entry, address)) continue;
    found = 1;
    out->name = entry->ifa_name;
    out->index = if_nametoindex(entry->ifa_name);
    out->up = (entry->ifa_flags & IFF_UP) != 0;
    out->multicast = (entry->ifa_flags & IFF_MULTICAST) != 0;
  }
  freeifaddrs(list);
  if (found == 1) out->mtu = MtuOf(out->name);
  return found;
}

}  // namespace chorale
