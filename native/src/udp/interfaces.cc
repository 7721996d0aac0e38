#include "interfaces.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <linux/rtnetlink.h>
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

/** The index of the interface that has an IPv4 address with this label, or 0. getifaddrs reports only the label, which can be any text. */
unsigned IndexOfLabel(const char* label) {
  const int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
  if (fd == -1) return 0;
  const struct {
    nlmsghdr header;
    ifaddrmsg body;
  } request = {{sizeof(request), RTM_GETADDR, NLM_F_REQUEST | NLM_F_DUMP, 1, 0}, {AF_INET, 0, 0, 0, 0}};
  unsigned index = 0;
  alignas(nlmsghdr) char reply[8192];
  for (bool hasMore = send(fd, &request, sizeof(request), 0) > 0; hasMore && index == 0;) {
    const ssize_t received = recv(fd, reply, sizeof(reply), 0);
    hasMore = received > 0;
    // The messages of a dump are padded, so the unsigned count cannot wrap.
    auto left = static_cast<size_t>(received);
    for (auto* message = reinterpret_cast<nlmsghdr*>(reply); hasMore && NLMSG_OK(message, left); message = NLMSG_NEXT(message, left)) {
      hasMore = message->nlmsg_type == RTM_NEWADDR;
      auto* body = static_cast<ifaddrmsg*>(NLMSG_DATA(message));
      int bytes = hasMore ? static_cast<int>(IFA_PAYLOAD(message)) : 0;
      for (rtattr* one = IFA_RTA(body); RTA_OK(one, bytes); one = RTA_NEXT(one, bytes))
        if (one->rta_type == IFA_LABEL && std::strcmp(static_cast<char*>(RTA_DATA(one)), label) == 0) index = body->ifa_index;
    }
  }
  close(fd);
  return index;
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
    out->index = if_nametoindex(entry->ifa_name);
    if (out->index == 0) out->index = IndexOfLabel(entry->ifa_name);
    char name[IF_NAMESIZE];
    out->name = if_indextoname(out->index, name) != nullptr ? name : entry->ifa_name;
    out->up = (entry->ifa_flags & IFF_UP) != 0;
    out->multicast = (entry->ifa_flags & IFF_MULTICAST) != 0;
  }
  freeifaddrs(list);
  if (found == 1) out->mtu = MtuOf(out->name);
  return found;
}

}  // namespace chorale
