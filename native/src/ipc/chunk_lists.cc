#include <algorithm>
#include <cstdint>
#include <cstring>

#include "../binding.h"

namespace chorale {

namespace {

// The layouts are those of core/client/protocol/libqb/layout.ts and core/client/protocol/list.ts.
constexpr size_t kChunkHeader = 8;
constexpr uint32_t kComplete = 0xa1a1a1a1;
constexpr uint32_t kDead = 0xd0d0d0d0;
constexpr size_t kEntryHeader = 8;
constexpr size_t kSizeAt = 8;
constexpr size_t kRequestHeader = 16;
constexpr size_t kMergedAt = 20;
constexpr size_t kListHeader = 24;

enum Field { kRingAt, kRingEnd, kListAt, kListEnd, kMaxCount, kLengthAt, kDataAt, kKeyAt, kRequestId, kListId, kFields };

struct Bytes {
  uint8_t* data;
  size_t size;
};

void* ArrayArgument(Napi::Value value, napi_typedarray_type wanted, size_t* length) {
  napi_typedarray_type type;
  void* data = nullptr;
  if (napi_get_typedarray_info(value.Env(), value, &type, length, &data, nullptr, nullptr) != napi_ok || type != wanted)
    throw Napi::TypeError::New(value.Env(), "The arguments must be a Uint32Array of fields, followed by Uint8Arrays.");
  return data;
}

Bytes BytesOf(Napi::Value value) {
  size_t size = 0;
  void* data = ArrayArgument(value, napi_uint8_array, &size);
  return {static_cast<uint8_t*>(data), size};
}

/** The arguments that both functions begin with. The offsets in the fields are checked against the arrays. */
struct Arguments {
  Arguments(Napi::Value fieldArray, Napi::Value ringArray, Napi::Value listArray) : ring(BytesOf(ringArray)), list(BytesOf(listArray)) {
    size_t length = 0;
    fields = static_cast<uint32_t*>(ArrayArgument(fieldArray, napi_uint32_array, &length));
    if (length < kFields || fields[kRingAt] % 4 != 0 || reinterpret_cast<uintptr_t>(ring.data) % 4 != 0 ||
        fields[kRingEnd] > ring.size || fields[kListEnd] > list.size)
      throw Napi::RangeError::New(fieldArray.Env(), "The fields describe memory outside the arrays, or an unaligned chunk.");
  }

  const Bytes ring;
  const Bytes list;
  uint32_t* fields;
};

size_t RoundUp(size_t bytes, size_t unit) { return (bytes + unit - 1) / unit * unit; }

uint32_t Load(const uint8_t* at) {
  uint32_t value;
  std::memcpy(&value, at, sizeof value);
  return value;
}

/** For memory that the client can change: the value that is checked must be the value that is used. */
uint32_t LoadOnce(const uint8_t* at) { return __atomic_load_n(reinterpret_cast<const uint32_t*>(at), __ATOMIC_RELAXED); }

void Store(uint8_t* at, size_t value) {
  const auto word = static_cast<uint32_t>(value);
  std::memcpy(at, &word, sizeof word);
}

uint32_t ExpandEvents(Napi::Env env, Napi::Value fieldArray, Napi::Value ringArray, Napi::Value listArray, Napi::Value headArray) {
  const auto [ring, list, fields] = Arguments(fieldArray, ringArray, listArray);
  const Bytes head = BytesOf(headArray);
  const size_t ringEnd = fields[kRingEnd], listEnd = fields[kListEnd], lengthAt = fields[kLengthAt];
  if (std::max(lengthAt, kSizeAt) + 4 > head.size) throw Napi::RangeError::New(env, "The header is too short.");
  size_t to = fields[kRingAt], from = fields[kListAt];
  uint32_t count = 0;
  for (const uint32_t maxCount = fields[kMaxCount]; count < maxCount && from + kEntryHeader <= listEnd; count++) {
    const size_t length = Load(list.data + from);
    const size_t size = head.size + length;
    const size_t next = to + kChunkHeader + RoundUp(size, 4);
    if (length > listEnd - from - kEntryHeader || next > ringEnd) break;
    uint8_t* event = ring.data + to + kChunkHeader;
    std::memcpy(event, head.data, head.size);
    std::memcpy(event + head.size, list.data + from + kEntryHeader, length);
    Store(event + kSizeAt, size);
    Store(event + lengthAt, length);
    Store(ring.data + to, size);
    Store(ring.data + to + 4, kComplete);
    to = next;
    from += kEntryHeader + RoundUp(length, 8);
  }
  fields[kRingAt] = static_cast<uint32_t>(to);
  fields[kListAt] = static_cast<uint32_t>(from);
  return count;
}

uint32_t MergeRequests(Napi::Env env, Napi::Value fieldArray, Napi::Value ringArray, Napi::Value listArray) {
  const auto [ring, list, fields] = Arguments(fieldArray, ringArray, listArray);
  const size_t ringEnd = fields[kRingEnd], listEnd = fields[kListEnd];
  const size_t lengthAt = fields[kLengthAt], keyAt = fields[kKeyAt], dataAt = fields[kDataAt];
  if (std::max({lengthAt, keyAt, kSizeAt}) + 4 > dataAt || (lengthAt | keyAt) % 4 != 0 || listEnd < kListHeader)
    throw Napi::RangeError::New(env, "The length and the key must be aligned words before the data.");
  size_t from = fields[kRingAt], end = kListHeader;
  uint32_t count = 0, key = 0;
  for (const uint32_t maxCount = fields[kMaxCount]; count < maxCount && from + kChunkHeader + dataAt <= ringEnd; count++) {
    uint8_t* chunk = ring.data + from;
    const uint8_t* request = chunk + kChunkHeader;
    const size_t size = LoadOnce(chunk), length = LoadOnce(request + lengthAt);
    const uint32_t ownKey = LoadOnce(request + keyAt);
    const size_t to = RoundUp(end, 8), next = from + kChunkHeader + RoundUp(size, 4);
    const bool isMergeable = LoadOnce(chunk + 4) == kComplete && LoadOnce(request) == fields[kRequestId] &&
                             LoadOnce(request + kSizeAt) == size && size == dataAt + length && (count == 0 || ownKey == key);
    if (!isMergeable || next > ringEnd || to + kEntryHeader + length > listEnd) break;
    // The padding must not carry the data of an earlier list.
    std::memset(list.data + end, 0, to + kEntryHeader - end);
    Store(list.data + to, length);
    std::memcpy(list.data + to + kEntryHeader, request + dataAt, length);
    Store(chunk, 0);
    Store(chunk + 4, kDead);
    key = ownKey;
    end = to + kEntryHeader + length;
    from = next;
  }
  std::memset(list.data, 0, kListHeader);
  Store(list.data, fields[kListId]);
  Store(list.data + kSizeAt, end);
  Store(list.data + kRequestHeader, key);
  Store(list.data + kMergedAt, count);
  fields[kRingAt] = static_cast<uint32_t>(from);
  fields[kListAt] = static_cast<uint32_t>(end);
  return count;
}

}  // namespace

/** `expandEvents` and `mergeRequests` of core/platform/native-ipc.ts: conversions between lists and the chunks of a libqb ring buffer. */
static const Exports kChunkListsExports([](Napi::Object exports) {
  Export<ExpandEvents>(exports, "expandEvents");
  Export<MergeRequests>(exports, "mergeRequests");
});

}  // namespace chorale
