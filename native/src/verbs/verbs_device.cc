#include "verbs_device.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <fcntl.h>
#include <sys/resource.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <optional>
#include <utility>
#include <vector>

#include "../udp/interfaces.h"

namespace chorale {

namespace {

/** For all ports of a device; Linux rejects queries for 2048 entries or more. */
constexpr size_t kMaxGids = 1024;
constexpr uint8_t kMaxHops = 64;
constexpr uint32_t kMinMtu = 128;
/** The top bit of a P_Key. */
constexpr uint16_t kFullMember = 0x8000;

verbs::Gid GidOf(const Address& address) {
  verbs::Gid gid = {};
  if (address.family() == AF_INET) {
    gid.raw[10] = gid.raw[11] = 0xff;
    std::memcpy(gid.raw + 12, &address.v4.sin_addr, 4);
  } else {
    std::memcpy(gid.raw, &address.v6.sin6_addr, 16);
  }
  return gid;
}

/** Reads an IPoIB link-layer address, which ends in a GID (RFC 4391). Returns false for any other. */
bool ReadGid(const std::string& path, verbs::Gid* gid) {
  std::ifstream file(path);
  std::string text;
  // 20 bytes, in hexadecimal with colons.
  if (!(file >> text) || text.size() != 59) return false;
  for (size_t i = 0; i < 16; i++) {
    unsigned byte = 0;
    if (std::sscanf(text.c_str() + 3 * (4 + i), "%2x", &byte) != 1) return false;
    gid->raw[i] = static_cast<uint8_t>(byte);
  }
  return true;
}

struct Ipoib {
  verbs::Gid port;
  uint16_t partition;
};

/** A bond has the link-layer address of its active port, and no `pkey` file. The broadcast group names the partition in every case. */
std::optional<Ipoib> IpoibOf(const Address& local, const std::string& sysfs) {
  Interface found;
  if (FindInterface(local, &found) != 1) return std::nullopt;
  const std::string folder = sysfs + "/class/net/" + found.name;
  verbs::Gid port = {};
  verbs::Gid group = {};
  if (!ReadGid(folder + "/address", &port) || !ReadGid(folder + "/broadcast", &group)) return std::nullopt;
  return Ipoib{port, static_cast<uint16_t>((group.raw[4] << 8 | group.raw[5]) & ~kFullMember)};
}

bool IsSame(const verbs::Gid& a, const verbs::Gid& b) { return std::memcmp(a.raw, b.raw, sizeof(a.raw)) == 0; }

/** The kernel's RDMA devices, whether or not libibverbs can use them. */
std::string KernelDevices() {
  std::string names;
  DIR* folder = opendir("/sys/class/infiniband");
  if (folder == nullptr) return names;
  for (const dirent* entry = readdir(folder); entry != nullptr; entry = readdir(folder))
    if (entry->d_name[0] != '.') names += (names.empty() ? "" : ", ") + std::string(entry->d_name);
  closedir(folder);
  return names;
}

std::string NoDevice() {
  const std::string names = KernelDevices();
  if (!names.empty())
    return "The kernel has the RDMA device " + names + ", but libibverbs cannot use it: install the library of the card " +
           "(Debian, Ubuntu: ibverbs-providers), and check that this user may open /dev/infiniband.";
  return "There is no RDMA device on this machine: load the driver of its card (\"rdma link\" lists devices), or set totem.transport to "
         "udpu or knet.";
}

std::string MemoryLimit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_MEMLOCK, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) return "no limit is set";
  return "the limit is " + std::to_string(limit.rlim_cur >> 10) + " KiB";
}

}  // namespace

std::shared_ptr<VerbsDevice> VerbsDevice::Open(const Address& local, VerbsError* error) {
  error->code = "ERR_VERBS_LIBRARY";
  const VerbsLibrary* library = VerbsLibrary::Find(&error->text);
  if (library == nullptr) return nullptr;
  int count = 0;
  verbs::Device** devices = library->getDevices(&count);
  std::string names;
  std::shared_ptr<VerbsDevice> found;
  for (int i = 0; devices != nullptr && i < count && !found; i++) {
    found.reset(new VerbsDevice(*library, local));
    names += (names.empty() ? "" : ", ") + std::string(library->nameOf(devices[i]));
    errno = 0;
    if (found->Use(devices[i])) break;
    if (errno != 0) names += std::string(", which does not open: ") + std::strerror(errno);
    found.reset();
  }
  if (devices != nullptr) library->freeDevices(devices);
  if (found) return found;
  error->code = names.empty() ? "ERR_VERBS_DEVICE" : "ERR_VERBS_ADDRESS";
  error->text = names.empty() ? NoDevice()
                              : "No RDMA device has the address " + local.Text() + " (there is " + names +
                                    "): give ring0_addr an address of the card's own interface, and check that it is up (\"rdma link\").";
  return nullptr;
}

bool VerbsDevice::Use(verbs::Device* device) {
  name_ = library_.nameOf(device);
  context_ = library_.open(device);
  if (context_ == nullptr || library_.queryDevice(context_, &limits_) != 0) return false;
  errno = 0;
  if (!RefreshPort()) return false;
  fcntl(context_->asyncFd, F_SETFL, fcntl(context_->asyncFd, F_GETFL) | O_NONBLOCK);
  domain_ = library_.makeDomain(context_);
  return domain_ != nullptr;
}

VerbsDevice::~VerbsDevice() {
  for (const auto& [data, registration] : registrations_) library_.forgetMemory(registration.region);
  if (domain_ != nullptr) library_.freeDomain(domain_);
  if (context_ != nullptr) library_.close(context_);
}

bool VerbsDevice::RefreshPort() {
  port_.isUp = false;
  std::vector<verbs::GidEntry> entries(kMaxGids);
  const ssize_t count = library_.queryGids(context_, entries.data(), entries.size(), 0, sizeof(verbs::GidEntry));
  const int refused = count < 0 ? static_cast<int>(-count) : 0;
  verbs::Gid wanted = GidOf(local_);
  const char* sysfs = library_.sysfsPath();
  const std::optional<Ipoib> ipoib = IpoibOf(local_, sysfs == nullptr ? "/sys" : sysfs);
  const auto end = entries.begin() + std::max<ssize_t>(count, 0);
  const auto entry = std::find_if(entries.begin(), end, [&](const verbs::GidEntry& one) {
    if (one.type == verbs::GidType::kRoceV2) return IsSame(one.gid, wanted);
    return one.type == verbs::GidType::kInfiniBand && ipoib && IsSame(one.gid, ipoib->port);
  });
  verbs::PortAttributes attributes = {};
  errno = refused;
  if (entry == end || library_.queryPort(context_, static_cast<uint8_t>(entry->port), &attributes) != 0) return false;
  port_.number = static_cast<uint8_t>(entry->port);
  port_.linkLayer = attributes.linkLayer;
  port_.gid = entry->gid;
  port_.gidIndex = static_cast<uint8_t>(entry->index);
  port_.lid = attributes.lid;
  port_.mtu = kMinMtu << std::clamp(attributes.activeMtu, 1, 5);
  if (entry->type == verbs::GidType::kInfiniBand) {
    port_.partition = ipoib->partition;
    FindPartition(attributes.pkeys);
  }
  port_.isUp = attributes.state == verbs::kPortActive && port_.membership != Membership::kNone;
  return true;
}

/** The subnet manager may reorder the table. Each query reads a file, so the search begins at the last index. */
void VerbsDevice::FindPartition(uint16_t tableLength) {
  const unsigned first = std::exchange(port_.pkeyIndex, 0);
  port_.membership = Membership::kNone;
  for (unsigned i = 0; i < tableLength && port_.membership != Membership::kFull; i++) {
    const auto index = static_cast<uint16_t>((first + i) % tableLength);
    uint16_t key = 0;
    if (library_.queryPkey(context_, port_.number, index, &key) != 0 || (ntohs(key) & ~kFullMember) != port_.partition) continue;
    const Membership membership = (ntohs(key) & kFullMember) != 0 ? Membership::kFull : Membership::kLimited;
    if (membership == port_.membership) continue;
    port_.membership = membership;
    port_.pkeyIndex = index;
  }
}

uint32_t VerbsDevice::KeyOf(const std::shared_ptr<Mapping>& memory, VerbsError* error) {
  const auto known = registrations_.find(memory->data());
  if (known != registrations_.end()) return known->second.region->localKey;
  verbs::MemoryRegion* region = library_.registerMemory(domain_, memory->data(), memory->bytes(), verbs::kLocalWrite);
  if (region == nullptr) {
    const bool isLimit = errno == ENOMEM || errno == EAGAIN || errno == EPERM;
    error->code = "ERR_VERBS_MEMORY";
    error->text = "The RDMA device " + name_ + " needs " + std::to_string(memory->bytes() >> 10) +
                  " KiB of locked memory, and the system refuses it (" + std::strerror(errno) + "; " + MemoryLimit() + ")" +
                  (isLimit ? ": set LimitMEMLOCK=infinity in the systemd unit, or memlock in /etc/security/limits.conf." : ".");
    return 0;
  }
  registrations_[memory->data()] = {memory, region};
  return region->localKey;
}

verbs::AddressAttributes VerbsDevice::AddressOf(const verbs::Gid& gid, uint16_t lid) const {
  verbs::AddressAttributes attributes = {};
  attributes.port = port_.number;
  attributes.lid = lid;
  // RoCE needs the routing header. So does a peer whose virtual functions share a LID, which this port cannot know.
  attributes.isGlobal = 1;
  attributes.destination = gid;
  attributes.gidIndex = port_.gidIndex;
  attributes.hopLimit = kMaxHops;
  return attributes;
}

}  // namespace chorale
