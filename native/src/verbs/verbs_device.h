#pragma once

#include <map>
#include <memory>
#include <string>

#include "../udp/address.h"
#include "../ipc/mapping.h"
#include "verbs_library.h"

namespace chorale {

/** An RDMA error. `code` becomes the JavaScript error's code, and `text` ends with the remedy. */
struct VerbsError {
  const char* code = "";
  std::string text;
};

/** Of a port in a partition. A limited member reaches only full ones. */
enum class Membership { kNone, kLimited, kFull };

/** The port of a device that has an address of this node, and how others reach it. */
struct VerbsPort {
  uint8_t number = 0;
  verbs::LinkLayer linkLayer = verbs::LinkLayer::kUnspecified;
  verbs::Gid gid = {};
  /** May change when addresses are added to or removed from the interface. */
  uint8_t gidIndex = 0;
  /** 0 on Ethernet. */
  uint16_t lid = 0;
  /** Longest payload of a packet. */
  uint32_t mtu = 0;
  bool isUp = false;
  /** The InfiniBand partition of the address, without the membership bit; 0 on Ethernet. */
  uint16_t partition = 0;
  Membership membership = Membership::kFull;
  uint16_t pkeyIndex = 0;
};

/** An open RDMA device. Objects created on it hold a reference, and it is closed with the last one. */
class VerbsDevice {
 public:
  /** The device that has the address; null with `error` if there is none. */
  static std::shared_ptr<VerbsDevice> Open(const Address& local, VerbsError* error);
  ~VerbsDevice();
  VerbsDevice(const VerbsDevice&) = delete;
  VerbsDevice& operator=(const VerbsDevice&) = delete;

  const VerbsLibrary& library() const { return library_; }
  verbs::Context* context() const { return context_; }
  verbs::ProtectionDomain* domain() const { return domain_; }
  const std::string& name() const { return name_; }
  const verbs::DeviceAttributes& limits() const { return limits_; }
  const VerbsPort& port() const { return port_; }

  /** Reads `port` again. Returns false if the device has lost the address; `port` then keeps its values but is marked down. */
  bool RefreshPort();
  /**
   * The local key of this memory, or 0 with `error` set. The memory is registered once, and stays registered and alive for the life of
   * the device.
   */
  uint32_t KeyOf(const std::shared_ptr<Mapping>& memory, VerbsError* error);
  /** The attributes that VerbsLibrary::makeAddress needs to reach another port. */
  verbs::AddressAttributes AddressOf(const verbs::Gid& gid, uint16_t lid) const;

 private:
  VerbsDevice(const VerbsLibrary& library, const Address& local) : library_(library), local_(local) {}
  bool Use(verbs::Device* device);
  void FindPartition(uint16_t tableLength);

  const VerbsLibrary& library_;
  const Address local_;
  std::string name_;
  verbs::Context* context_ = nullptr;
  verbs::ProtectionDomain* domain_ = nullptr;
  verbs::DeviceAttributes limits_ = {};
  VerbsPort port_;

  struct Registration {
    std::shared_ptr<Mapping> memory;
    verbs::MemoryRegion* region;
  };
  std::map<uint8_t*, Registration> registrations_;
};

}  // namespace chorale
