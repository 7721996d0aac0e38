#pragma once

#include <cstddef>
#include <cstdint>

/**
 * The part of the libibverbs ABI (rdma-core 32 and newer) that the addon uses. It is declared here so that the addon builds and loads
 * without the headers or the library. spec-tests/lab/verbs/abi.cc compares the layouts with the real header.
 */
namespace chorale::verbs {

enum class LinkLayer : uint8_t { kUnspecified, kInfiniBand, kEthernet };
enum class GidType : uint32_t { kInfiniBand, kRoceV1, kRoceV2 };
enum PortState { kPortActive = 4 };

/** IBV_EVENT_*. */
enum EventType {
  kCompletionQueueError,
  kQueuePairFatal,
  kQueuePairRequestError,
  kQueuePairAccessError,
  kDeviceFatal = 8,
  kPortActivated,
  kPortError,
  kLidChanged,
  kPkeyChanged,
  kSubnetManagerChanged,
  kSharedQueueError,
  kGidChanged = 18,
};

/** The IBV_WC_* values that the addon distinguishes. */
enum Status {
  kSuccess,
  kFlushed = 5,
};
enum CompletionFlag : unsigned { kHasImmediate = 2 };

enum QueuePairType { kDatagrams = 4 };
enum QueuePairState { kReset, kInit, kReadyToReceive, kReadyToSend };
enum AttributeMask {
  kState = 1 << 0,
  kPkeyIndex = 1 << 4,
  kPort = 1 << 5,
  kQkey = 1 << 6,
  kSendPacketNumber = 1 << 16,
};

enum Operation { kSend = 2, kSendWithImmediate = 3 };
enum SendFlag : unsigned { kSignaled = 2, kInline = 8 };
enum Access { kLocalWrite = 1 };

struct Device;
struct Context;
struct ProtectionDomain;
struct CompletionQueue;
struct AddressHandle;
struct SharedReceiveQueue;

struct Gid {
  alignas(8) uint8_t raw[16];
};

struct GidEntry {
  Gid gid;
  uint32_t index;
  uint32_t port;
  GidType type;
  uint32_t interfaceIndex;
};

struct DeviceAttributes {
  char firmware[64];
  uint64_t nodeGuid;
  uint64_t systemGuid;
  uint64_t longestRegistration;
  uint64_t pageSizes;
  uint32_t vendor;
  uint32_t vendorPart;
  uint32_t hardware;
  int queuePairs;
  int queuePairRequests;
  unsigned capabilities;
  int scatterElements;
  int readScatterElements;
  int completionQueues;
  int completionQueueEntries;
  /** Padding for the unused fields. */
  uint8_t rest[96];
};

struct PortAttributes {
  int state;
  /** 1 to 5: 256, 512, ... 4096 bytes. */
  int maxMtu;
  int activeMtu;
  int gids;
  uint32_t capabilities;
  uint32_t longestMessage;
  uint32_t badPkeys;
  uint32_t badQkeys;
  uint16_t pkeys;
  uint16_t lid;
  uint16_t subnetManagerLid;
  uint8_t lidMaskControl;
  uint8_t virtualLanes;
  uint8_t subnetManagerServiceLevel;
  uint8_t subnetTimeout;
  uint8_t initType;
  uint8_t activeWidth;
  uint8_t activeSpeed;
  uint8_t physicalState;
  LinkLayer linkLayer;
  /** kNeedsGrh */
  uint8_t flags;
  uint16_t capabilities2;
};
constexpr uint8_t kNeedsGrh = 1;

struct AddressAttributes {
  Gid destination;
  uint32_t flowLabel;
  uint8_t gidIndex;
  uint8_t hopLimit;
  uint8_t trafficClass;
  alignas(8) uint16_t lid;
  uint8_t serviceLevel;
  uint8_t sourcePathBits;
  uint8_t staticRate;
  uint8_t isGlobal;
  uint8_t port;
};

struct MemoryRegion {
  Context* context;
  ProtectionDomain* domain;
  void* address;
  size_t length;
  uint32_t handle;
  uint32_t localKey;
  uint32_t remoteKey;
};

struct CompletionChannel {
  Context* context;
  int fd;
  int references;
};

struct QueueSizes {
  uint32_t sends;
  uint32_t receives;
  uint32_t sendElements;
  uint32_t receiveElements;
  uint32_t inlineBytes;
};

struct QueuePairOptions {
  void* user;
  CompletionQueue* sendQueue;
  CompletionQueue* receiveQueue;
  SharedReceiveQueue* sharedReceiveQueue;
  QueueSizes sizes;
  QueuePairType type;
  int signalAll;
};

struct QueuePairAttributes {
  int state;
  int currentState;
  int pathMtu;
  int migrationState;
  uint32_t qkey;
  uint32_t receivePacketNumber;
  uint32_t sendPacketNumber;
  uint32_t destination;
  unsigned access;
  QueueSizes sizes;
  AddressAttributes address;
  AddressAttributes otherAddress;
  uint16_t pkeyIndex;
  uint16_t otherPkeyIndex;
  uint8_t notifiesDrained;
  uint8_t isDraining;
  uint8_t readsOut;
  uint8_t readsIn;
  uint8_t receiverTimer;
  uint8_t port;
  uint8_t timeout;
  uint8_t retries;
  uint8_t receiverRetries;
  uint8_t otherPort;
  uint8_t otherTimeout;
  uint32_t rateLimit;
};

/** The library's private fields follow. */
struct QueuePair {
  Context* context;
  void* user;
  ProtectionDomain* domain;
  CompletionQueue* sendQueue;
  CompletionQueue* receiveQueue;
  SharedReceiveQueue* sharedReceiveQueue;
  uint32_t handle;
  uint32_t number;
  int state;
  int type;
};

struct Element {
  uint64_t address;
  uint32_t length;
  uint32_t key;
};

struct ReceiveRequest {
  uint64_t id;
  ReceiveRequest* next;
  Element* elements;
  int count;
};

struct SendRequest {
  uint64_t id;
  SendRequest* next;
  Element* elements;
  int count;
  int operation;
  unsigned flags;
  /** In network byte order. */
  uint32_t immediate;
  struct {
    AddressHandle* address;
    uint32_t queuePair;
    uint32_t qkey;
    uint64_t unused[2];
  } to;
  uint64_t unused[7];
};

struct Completion {
  uint64_t id;
  /** After a failure only `id`, `vendorError` and `queuePair` are valid. */
  int status;
  int operation;
  uint32_t vendorError;
  uint32_t bytes;
  /** In network byte order. */
  uint32_t immediate;
  uint32_t queuePair;
  uint32_t source;
  unsigned flags;
  uint16_t pkeyIndex;
  uint16_t sourceLid;
  uint8_t serviceLevel;
  uint8_t pathBits;
};

struct AsyncEvent {
  union {
    void* object;
    int port;
  };
  int type;
};

/** The provider's functions, which the real header calls from inline wrappers. */
struct Operations {
  void* before[11];
  int (*pollQueue)(CompletionQueue*, int limit, Completion*);
  int (*requestNotice)(CompletionQueue*, int solicitedOnly);
  void* between[12];
  int (*postSend)(QueuePair*, SendRequest*, SendRequest** bad);
  int (*postReceive)(QueuePair*, ReceiveRequest*, ReceiveRequest** bad);
  void* after[5];
};

struct Context {
  Device* device;
  Operations operations;
  int commandFd;
  int asyncFd;
  int vectors;
};

}  // namespace chorale::verbs
