#include <dlfcn.h>

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <vector>

#include "arena.h"

namespace chorale {

namespace {

struct Span {
  uint8_t* data;
  size_t bytes;
};

/** Looks a function up in the running program, then in a library; null if neither has it. */
template <typename Function>
Function* Find(const char* library, const char* name) {
  void* found = dlsym(RTLD_DEFAULT, name);
  if (found == nullptr) {
    void* handle = dlopen(library, RTLD_NOW | RTLD_LOCAL);
    if (handle != nullptr) found = dlsym(handle, name);
  }
  return reinterpret_cast<Function*>(found);
}

/** A compression method. Both functions return the result's length, or 0 or less on failure. */
struct Method {
  int64_t (*compress)(Span from, Span to, int level);
  int64_t (*decompress)(Span from, Span to);
};

int64_t ZlibCompress(Span from, Span to, int level) {
  static auto* function =
      Find<int(uint8_t*, unsigned long*, const uint8_t*, unsigned long, int)>("libz.so.1", "compress2");
  unsigned long bytes = to.bytes;
  // 0 would be no compression at all; -1 is the library's default.
  const bool done = function != nullptr && function(to.data, &bytes, from.data, from.bytes, level == 0 ? -1 : level) == 0;
  return done ? static_cast<int64_t>(bytes) : -1;
}

int64_t ZlibDecompress(Span from, Span to) {
  static auto* function = Find<int(uint8_t*, unsigned long*, const uint8_t*, unsigned long)>("libz.so.1", "uncompress");
  unsigned long bytes = to.bytes;
  return function != nullptr && function(to.data, &bytes, from.data, from.bytes) == 0 ? static_cast<int64_t>(bytes) : -1;
}

int64_t Lz4Compress(Span from, Span to, int level) {
  static auto* function = Find<int(const uint8_t*, uint8_t*, int, int, int)>("liblz4.so.1", "LZ4_compress_fast");
  if (function == nullptr) return -1;
  return function(from.data, to.data, static_cast<int>(from.bytes), static_cast<int>(to.bytes), level);
}

int64_t Lz4hcCompress(Span from, Span to, int level) {
  static auto* function = Find<int(const uint8_t*, uint8_t*, int, int, int)>("liblz4.so.1", "LZ4_compress_HC");
  if (function == nullptr) return -1;
  return function(from.data, to.data, static_cast<int>(from.bytes), static_cast<int>(to.bytes), level);
}

int64_t Lz4Decompress(Span from, Span to) {
  static auto* function = Find<int(const uint8_t*, uint8_t*, int, int)>("liblz4.so.1", "LZ4_decompress_safe");
  if (function == nullptr) return -1;
  return function(from.data, to.data, static_cast<int>(from.bytes), static_cast<int>(to.bytes));
}

int64_t LzoCompress(Span from, Span to, int) {
  static auto* function =
      Find<int(const uint8_t*, unsigned long, uint8_t*, unsigned long*, void*)>("liblzo2.so.2", "lzo1x_1_compress");
  static std::vector<uint8_t> work(16384 * sizeof(void*));
  // LZO does not check the output size; incompressible input grows by a sixteenth plus a constant.
  std::vector<uint8_t> out(from.bytes + from.bytes / 16 + 64 + 3);
  unsigned long bytes = 0;
  if (function == nullptr || function(from.data, from.bytes, out.data(), &bytes, work.data()) != 0) return -1;
  if (bytes > to.bytes) return -1;
  std::copy_n(out.data(), bytes, to.data);
  return static_cast<int64_t>(bytes);
}

int64_t LzoDecompress(Span from, Span to) {
  static auto* function =
      Find<int(const uint8_t*, unsigned long, uint8_t*, unsigned long*, void*)>("liblzo2.so.2", "lzo1x_decompress_safe");
  unsigned long bytes = to.bytes;
  const bool done = function != nullptr && function(from.data, from.bytes, to.data, &bytes, nullptr) == 0;
  return done ? static_cast<int64_t>(bytes) : -1;
}

int64_t LzmaCompress(Span from, Span to, int level) {
  static auto* function = Find<int(uint32_t, int, const void*, const uint8_t*, size_t, uint8_t*, size_t*, size_t)>(
      "liblzma.so.5", "lzma_easy_buffer_encode");
  size_t bytes = 0;
  const bool done = function != nullptr && function(static_cast<uint32_t>(level), 0, nullptr, from.data, from.bytes, to.data,
                                                    &bytes, to.bytes) == 0;
  return done ? static_cast<int64_t>(bytes) : -1;
}

int64_t LzmaDecompress(Span from, Span to) {
  static auto* function =
      Find<int(uint64_t*, uint32_t, const void*, const uint8_t*, size_t*, size_t, uint8_t*, size_t*, size_t)>(
          "liblzma.so.5", "lzma_stream_buffer_decode");
  // The memory limit that decompression needs for the highest level.
  uint64_t memory = 80 << 20;
  size_t read = 0;
  size_t bytes = 0;
  const bool done = function != nullptr && function(&memory, 0, nullptr, from.data, &read, from.bytes, to.data, &bytes,
                                                    to.bytes) == 0;
  return done ? static_cast<int64_t>(bytes) : -1;
}

int64_t Bzip2Compress(Span from, Span to, int level) {
  static auto* function = Find<int(uint8_t*, unsigned*, const uint8_t*, unsigned, int, int, int)>(
      "libbz2.so.1.0", "BZ2_bzBuffToBuffCompress");
  unsigned bytes = static_cast<unsigned>(to.bytes);
  const int blocks = level >= 1 && level <= 9 ? level : 9;
  const bool done =
      function != nullptr && function(to.data, &bytes, from.data, static_cast<unsigned>(from.bytes), blocks, 0, 0) == 0;
  return done ? static_cast<int64_t>(bytes) : -1;
}

int64_t Bzip2Decompress(Span from, Span to) {
  static auto* function = Find<int(uint8_t*, unsigned*, const uint8_t*, unsigned, int, int)>(
      "libbz2.so.1.0", "BZ2_bzBuffToBuffDecompress");
  unsigned bytes = static_cast<unsigned>(to.bytes);
  const bool done = function != nullptr && function(to.data, &bytes, from.data, static_cast<unsigned>(from.bytes), 0, 0) == 0;
  return done ? static_cast<int64_t>(bytes) : -1;
}

int64_t Zstd(size_t result) {
  static auto* isError = Find<unsigned(size_t)>("libzstd.so.1", "ZSTD_isError");
  return isError == nullptr || isError(result) ? -1 : static_cast<int64_t>(result);
}

int64_t ZstdCompress(Span from, Span to, int level) {
  static auto* function = Find<size_t(void*, size_t, const void*, size_t, int)>("libzstd.so.1", "ZSTD_compress");
  return function == nullptr ? -1 : Zstd(function(to.data, to.bytes, from.data, from.bytes, level));
}

int64_t ZstdDecompress(Span from, Span to) {
  static auto* function = Find<size_t(void*, size_t, const void*, size_t)>("libzstd.so.1", "ZSTD_decompress");
  return function == nullptr ? -1 : Zstd(function(to.data, to.bytes, from.data, from.bytes));
}

/** Indexed by the method number in the packet header. */
constexpr Method kMethods[] = {
    {nullptr, nullptr},
    {ZlibCompress, ZlibDecompress},
    {Lz4Compress, Lz4Decompress},
    {Lz4hcCompress, Lz4Decompress},
    {LzoCompress, LzoDecompress},
    {LzmaCompress, LzmaDecompress},
    {Bzip2Compress, Bzip2Decompress},
    {ZstdCompress, ZstdDecompress},
};

/** A range of an arena's frame memory. Throws if it is out of bounds. */
Span SpanArgument(const std::shared_ptr<Arena>& arena, Napi::Value offset, Napi::Value bytes) {
  const double from = offset.ToNumber().DoubleValue();
  const double length = bytes.ToNumber().DoubleValue();
  if (!(from >= 0 && length >= 0 && from + length <= static_cast<double>(arena->FrameBytes())))
    throw Napi::RangeError::New(offset.Env(), "The range is outside the frame memory.");
  return {arena->mapping->data() + static_cast<size_t>(from), static_cast<size_t>(length)};
}

const Method* MethodArgument(Napi::Value value) {
  const uint32_t number = value.ToNumber().Uint32Value();
  return number == 0 || number >= std::size(kMethods) ? nullptr : &kMethods[number];
}

Napi::Value Compress(const Napi::CallbackInfo& info) {
  const auto arena = ArenaObject::From(info[0]);
  const Method* method = MethodArgument(info[1]);
  const Span from = SpanArgument(arena, info[3], info[4]);
  const Span to = SpanArgument(arena, info[5], info[6]);
  const int level = info[2].ToNumber().Int32Value();
  return Napi::Number::New(info.Env(), method == nullptr ? -1 : static_cast<double>(method->compress(from, to, level)));
}

Napi::Value Decompress(const Napi::CallbackInfo& info) {
  const auto arena = ArenaObject::From(info[0]);
  const Method* method = MethodArgument(info[1]);
  const Span from = SpanArgument(arena, info[2], info[3]);
  const Span to = SpanArgument(arena, info[4], info[5]);
  return Napi::Number::New(info.Env(), method == nullptr ? -1 : static_cast<double>(method->decompress(from, to)));
}

}  // namespace

/** `compress` and `decompress` of core/platform/native.ts, with the libraries that Kronosnet uses: each is loaded when it is needed. */
void DefineCompression(Napi::Object exports) {
  Export(exports, "compress", Compress);
  Export(exports, "decompress", Decompress);
}

}  // namespace chorale
