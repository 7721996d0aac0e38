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

/** A function of the running program, or else of a library. If neither has it, a call returns -1, which is an error in all of them. */
template <typename Signature>
class Function {
 public:
  Function(const char* library, const char* name) : address_(dlsym(RTLD_DEFAULT, name)) {
    if (address_ != nullptr) return;
    if (void* handle = dlopen(library, RTLD_NOW | RTLD_LOCAL)) address_ = dlsym(handle, name);
  }

  template <typename... Arguments>
  int64_t operator()(Arguments... arguments) const {
    return address_ == nullptr ? -1 : reinterpret_cast<Signature*>(address_)(arguments...);
  }

 private:
  void* address_;
};

/** A compression method. Both functions return the result's length, or 0 or less on failure. */
struct Codec {
  int64_t (*compress)(Span from, Span to, int level);
  int64_t (*decompress)(Span from, Span to);
};

int64_t ZlibCompress(Span from, Span to, int level) {
  static const Function<int(uint8_t*, size_t*, const uint8_t*, size_t, int)> call("libz.so.1", "compress2");
  // 0 would be no compression at all; -1 is the library's default.
  return call(to.data, &to.bytes, from.data, from.bytes, level == 0 ? -1 : level) == 0 ? to.bytes : -1;
}

int64_t ZlibDecompress(Span from, Span to) {
  static const Function<int(uint8_t*, size_t*, const uint8_t*, size_t)> call("libz.so.1", "uncompress");
  return call(to.data, &to.bytes, from.data, from.bytes) == 0 ? to.bytes : -1;
}

template <bool kIsHigh>
int64_t Lz4Compress(Span from, Span to, int level) {
  static const Function<int(const uint8_t*, uint8_t*, int, int, int)> call("liblz4.so.1", kIsHigh ? "LZ4_compress_HC" : "LZ4_compress_fast");
  return call(from.data, to.data, from.bytes, to.bytes, level);
}

int64_t Lz4Decompress(Span from, Span to) {
  static const Function<int(const uint8_t*, uint8_t*, int, int)> call("liblz4.so.1", "LZ4_decompress_safe");
  return call(from.data, to.data, from.bytes, to.bytes);
}

int64_t LzoCompress(Span from, Span to, int) {
  static const Function<int(const uint8_t*, size_t, uint8_t*, size_t*, void*)> call("liblzo2.so.2", "lzo1x_1_compress");
  // Embedded nodes compress on several threads.
  thread_local std::vector<uint8_t> work(16384 * sizeof(void*));
  // LZO does not check the output size; incompressible input grows by a sixteenth plus a constant.
  std::vector<uint8_t> out(from.bytes + from.bytes / 16 + 64 + 3);
  size_t bytes = 0;
  if (call(from.data, from.bytes, out.data(), &bytes, work.data()) != 0 || bytes > to.bytes) return -1;
  std::copy_n(out.data(), bytes, to.data);
  return bytes;
}

int64_t LzoDecompress(Span from, Span to) {
  static const Function<int(const uint8_t*, size_t, uint8_t*, size_t*, void*)> call("liblzo2.so.2", "lzo1x_decompress_safe");
  return call(from.data, from.bytes, to.data, &to.bytes, nullptr) == 0 ? to.bytes : -1;
}

int64_t LzmaCompress(Span from, Span to, int level) {
  static const Function<int(uint32_t, int, const void*, const uint8_t*, size_t, uint8_t*, size_t*, size_t)> call(
      "liblzma.so.5", "lzma_easy_buffer_encode");
  size_t bytes = 0;
  return call(level, 0, nullptr, from.data, from.bytes, to.data, &bytes, to.bytes) == 0 ? bytes : -1;
}

int64_t LzmaDecompress(Span from, Span to) {
  static const Function<int(uint64_t*, uint32_t, const void*, const uint8_t*, size_t*, size_t, uint8_t*, size_t*, size_t)> call(
      "liblzma.so.5", "lzma_stream_buffer_decode");
  // The memory limit that decompression needs for the highest level.
  uint64_t memory = 80 << 20;
  size_t read = 0;
  size_t bytes = 0;
  return call(&memory, 0, nullptr, from.data, &read, from.bytes, to.data, &bytes, to.bytes) == 0 ? bytes : -1;
}

int64_t Bzip2Compress(Span from, Span to, int level) {
  static const Function<int(uint8_t*, unsigned*, const uint8_t*, unsigned, int, int, int)> call("libbz2.so.1.0", "BZ2_bzBuffToBuffCompress");
  unsigned bytes = static_cast<unsigned>(to.bytes);
  const int blocks = level >= 1 && level <= 9 ? level : 9;
  return call(to.data, &bytes, from.data, from.bytes, blocks, 0, 0) == 0 ? int64_t{bytes} : -1;
}

int64_t Bzip2Decompress(Span from, Span to) {
  static const Function<int(uint8_t*, unsigned*, const uint8_t*, unsigned, int, int)> call("libbz2.so.1.0", "BZ2_bzBuffToBuffDecompress");
  unsigned bytes = static_cast<unsigned>(to.bytes);
  return call(to.data, &bytes, from.data, from.bytes, 0, 0) == 0 ? int64_t{bytes} : -1;
}

/** Zstandard's error codes are small negative numbers in a size_t. */
int64_t ZstdCompress(Span from, Span to, int level) {
  static const Function<size_t(void*, size_t, const void*, size_t, int)> call("libzstd.so.1", "ZSTD_compress");
  return call(to.data, to.bytes, from.data, from.bytes, level);
}

int64_t ZstdDecompress(Span from, Span to) {
  static const Function<size_t(void*, size_t, const void*, size_t)> call("libzstd.so.1", "ZSTD_decompress");
  return call(to.data, to.bytes, from.data, from.bytes);
}

/** Indexed by the method number in the packet header. */
constexpr Codec kMethods[] = {
    {nullptr, nullptr},
    {ZlibCompress, ZlibDecompress},
    {Lz4Compress<false>, Lz4Decompress},
    {Lz4Compress<true>, Lz4Decompress},
    {LzoCompress, LzoDecompress},
    {LzmaCompress, LzmaDecompress},
    {Bzip2Compress, Bzip2Decompress},
    {ZstdCompress, ZstdDecompress},
};

/** A range of an arena's frame memory. Throws if it is out of bounds. */
Span SpanOf(Napi::Value memory, double from, double length) {
  const auto arena = ArenaArgument(memory);
  if (!(from >= 0 && length >= 0 && from + length <= static_cast<double>(arena->FrameBytes())))
    throw Napi::RangeError::New(memory.Env(), "The range is outside the frame memory.");
  return {arena->mapping->data() + static_cast<size_t>(from), static_cast<size_t>(length)};
}

bool IsMethod(uint32_t number) { return number > 0 && number < std::size(kMethods); }

int64_t Compress(Napi::Value arena, uint32_t method, int level, double from, double length, double to, double room) {
  return IsMethod(method) ? kMethods[method].compress(SpanOf(arena, from, length), SpanOf(arena, to, room), level) : -1;
}

int64_t Decompress(Napi::Value arena, uint32_t method, double from, double length, double to, double room) {
  return IsMethod(method) ? kMethods[method].decompress(SpanOf(arena, from, length), SpanOf(arena, to, room)) : -1;
}

}  // namespace

/** `compress` and `decompress` of core/platform/native.ts, with the libraries that Kronosnet uses: each is loaded when it is needed. */
static const Exports kCompressionExports([](Napi::Object exports) {
  Export<Compress>(exports, "compress");
  Export<Decompress>(exports, "decompress");
});

}  // namespace chorale
