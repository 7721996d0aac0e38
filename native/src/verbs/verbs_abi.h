#pragma once

#include <cstddef>
#include <cstdint>

/**
 * The part of the libibverbs ABI (rdma-core 32 and newer) that the addon uses. It is declared here so that the addon builds and loads
 * without the headers or the library. spec-tests/support/lab/verbs/abi.cc compares the layouts with the real header. Long runs of
 * fields that the addon does not use are padding.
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
  uint64_t before[14];
  int queuePairRequests;
  int between[4];
  int completionQueueEntries;
  uint8_t after[96];
};

struct PortAttributes {
  int state;
  /** 1 to 5: 256, 512, ... 4096 bytes. */
  int maxMtu;
  int activeMtu;
  uint8_t before[20];
  /** The length of the P_Key table. */
  uint16_t pkeys;
  uint16_t lid;
  uint8_t between[10];
  LinkLayer linkLayer;
  uint8_t flags;
  uint16_t capabilities2;
};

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
  uint8_t before[36];
  uint32_t localKey;
};

struct CompletionChannel {
  Context* context;
  int fd;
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
  alignas(8) int state;
  int before[3];
  uint32_t qkey;
  uint8_t between[100];
  uint16_t pkeyIndex;
  uint8_t next[7];
  uint8_t port;
  uint8_t after[14];
};

/** The library's private fields follow. */
struct QueuePair {
  uint8_t before[52];
  uint32_t number;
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
  uint8_t after[8];
};

struct AsyncEvent {
  void* object;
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
};

}  // namespace chorale::verbs
