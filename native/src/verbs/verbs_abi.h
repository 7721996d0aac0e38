#pragma once

#include <cstddef>
#include <cstdint>

/**
 * The part of the libibverbs ABI (rdma-core 32 and newer) that the addon uses. It is declared here so that the addon builds and loads
 * without the headers or the library. verbs_abi.cc checks the layouts where the real header is installed.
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
  kClientReregister = 17,
  kGidChanged,
};

/** The IBV_WC_* values that the addon distinguishes. */
enum Status {
  kSuccess,
  kFlushed = 5,
  kRetriesExceeded = 12,
  kReceiverNotReady = 13,
};
enum CompletionFlag : unsigned { kHasGrh = 1, kHasImmediate = 2 };

enum QueuePairType { kReliable = 2, kDatagrams = 4 };
enum QueuePairState { kReset, kInit, kReadyToReceive, kReadyToSend, kError = 6 };
enum AttributeMask {
  kState = 1 << 0,
  kAccessFlags = 1 << 3,
  kPkeyIndex = 1 << 4,
  kPort = 1 << 5,
  kQkey = 1 << 6,
  kAddress = 1 << 7,
  kPathMtu = 1 << 8,
  kTimeout = 1 << 9,
  kRetryCount = 1 << 10,
  kReceiverRetries = 1 << 11,
  kReceivePacketNumber = 1 << 12,
  kReadsOut = 1 << 13,
  kReceiverTimer = 1 << 15,
  kSendPacketNumber = 1 << 16,
  kReadsIn = 1 << 17,
  kDestination = 1 << 20,
};

enum Operation { kSend = 2, kSendWithImmediate = 3 };
enum SendFlag : unsigned { kSignaled = 2, kSolicited = 4, kInline = 8 };
enum Access { kLocalWrite = 1 };

struct Device;
struct Context;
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

struct ProtectionDomain {
  Context* context;
  uint32_t handle;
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

/** The library's private fields follow. */
struct CompletionQueue {
  Context* context;
  CompletionChannel* channel;
  void* user;
  uint32_t handle;
  int entries;
};

struct AddressHandle {
  Context* context;
  ProtectionDomain* domain;
  uint32_t handle;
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

struct SharedReceiveQueueOptions {
  void* user;
  uint32_t receives;
  uint32_t elements;
  uint32_t limit;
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
  void* between[7];
  int (*postSharedReceive)(SharedReceiveQueue*, ReceiveRequest*, ReceiveRequest** bad);
  void* further[4];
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
