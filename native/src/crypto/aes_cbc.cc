#include "aes_cbc.h"

#include <algorithm>
#include <cstring>
#include <string>

namespace chorale {

namespace {

/** Packets that are encrypted side by side. */
constexpr size_t kMaxLanes = 24;
/** With fewer, the call for each row of blocks costs more than interleaving gains. */
constexpr size_t kMinLanes = 3;

using Block = uint64_t __attribute__((vector_size(AesCbc::kBlock)));

Block BlockAt(const uint8_t* at) {
  Block block;
  std::memcpy(&block, at, sizeof block);
  return block;
}

}  // namespace

AesCbc::AesCbc(const OpenSsl& ssl, const uint8_t* key, size_t keyBytes)
    : ssl_(ssl),
      chained_(NewContext("CBC", key, keyBytes, true)),
      blocks_(NewContext("ECB", key, keyBytes, true)),
      decryption_(NewContext("CBC", key, keyBytes, false)) {}

/** Null if OpenSSL refuses. The contexts are never initialized again, which would cost as much as encrypting 200 bytes. */
OpenSsl::Owned AesCbc::NewContext(const char* mode, const uint8_t* key, size_t keyBytes, bool encrypts) const {
  const std::string name = "AES-" + std::to_string(8 * keyBytes) + "-" + mode;
  const uint8_t iv[kBlock] = {};
  const auto cipher = ssl_.FetchCipher(name.c_str());
  auto context = ssl_.NewContext();
  const auto init = encrypts ? ssl_.EVP_EncryptInit_ex : ssl_.EVP_DecryptInit_ex;
  const bool isReady = cipher && context && init(context.get(), cipher.get(), nullptr, key, iv) == 1 &&
                       ssl_.EVP_CIPHER_CTX_set_padding(context.get(), 0) == 1;
  if (!isReady) context.reset();
  return context;
}

bool AesCbc::Encrypt(Packet* packets, size_t count) {
  size_t total = 0;
  size_t longest = 0;
  for (size_t i = 0; i < count; i++) {
    if (!Pad(&packets[i])) return false;
    total += packets[i].bytes;
    longest = std::max(longest, packets[i].bytes);
  }
  if (total >= kMinLanes * longest) return EncryptInterleaved(packets, count);
  // The context continues the chain of the previous packet. The random first block is encrypted too, and its ciphertext is the IV.
  return std::all_of(packets, packets + count, [&](const Packet& one) { return EncryptInPlace(chained_.get(), one.out, one.bytes); });
}

/** Writes a random block, the plaintext and its padding. */
bool AesCbc::Pad(Packet* packet) {
  if (nextIv_ == kIvBatch) {
    if (ssl_.RAND_bytes(ivs_.data(), ivs_.size()) != 1) return false;
    nextIv_ = 0;
  }
  std::copy_n(ivs_.data() + kBlock * nextIv_++, kBlock, packet->out);
  const size_t bytes = kBlock + packet->CopyTo(packet->out + kBlock);
  const size_t padding = kBlock - bytes % kBlock;
  std::fill_n(packet->out + bytes, padding, static_cast<uint8_t>(padding));
  packet->bytes = bytes + padding;
  return true;
}

/**
 * Within a packet each block must wait for the previous one, which leaves most of the CPU's AES pipeline empty. So each call encrypts
 * the next block of several packets, and the chaining is done here.
 */
bool AesCbc::EncryptInterleaved(const Packet* packets, size_t count) {
  struct Lane {
    uint8_t* at;
    const uint8_t* end;
  } lanes[kMaxLanes];
  // The last ciphertext block of each lane.
  Block row[kMaxLanes];
  for (size_t next = 0, active = 0; next < count || active > 0;) {
    for (; next < count && active < kMaxLanes; next++, active++) {
      const Packet& packet = packets[next];
      lanes[active] = {packet.out + kBlock, packet.out + packet.bytes};
      row[active] = BlockAt(packet.out);
    }
    size_t bytes = SIZE_MAX;
    for (size_t i = 0; i < active; i++) bytes = std::min(bytes, static_cast<size_t>(lanes[i].end - lanes[i].at));
    for (size_t offset = 0; offset < bytes; offset += kBlock) {
      for (size_t i = 0; i < active; i++) row[i] ^= BlockAt(lanes[i].at + offset);
      if (!EncryptInPlace(blocks_.get(), reinterpret_cast<uint8_t*>(row), active * kBlock)) return false;
      for (size_t i = 0; i < active; i++) std::memcpy(lanes[i].at + offset, &row[i], kBlock);
    }
    for (size_t i = active; i-- > 0;) {
      if ((lanes[i].at += bytes) < lanes[i].end) continue;
      lanes[i] = lanes[--active];
      row[i] = row[active];
    }
  }
  return true;
}

bool AesCbc::EncryptInPlace(void* context, uint8_t* data, size_t bytes) {
  int written = 0;
  return ssl_.EVP_EncryptUpdate(context, data, &written, data, static_cast<int>(bytes)) == 1 &&
         static_cast<size_t>(written) == bytes;
}

int AesCbc::Decrypt(const uint8_t* in, size_t bytes, uint8_t* out) {
  if (bytes < 2 * kBlock || bytes % kBlock != 0) return kForeign;
  const int length = static_cast<int>(bytes - kBlock);
  int written = 0;
  // Decrypting the IV as a block makes it the start of the chain; the result is overwritten.
  const bool isWhole = ssl_.EVP_DecryptUpdate(decryption_.get(), out, &written, in, kBlock) == 1 &&
                       ssl_.EVP_DecryptUpdate(decryption_.get(), out, &written, in + kBlock, length) == 1 && written == length;
  if (!isWhole) return kForeign;
  // The caller has checked the HMAC, so the time that this takes reveals nothing to a forger.
  const uint8_t padding = out[length - 1];
  const auto isPadding = [&](uint8_t byte) { return byte == padding; };
  const bool isPadded = padding >= 1 && padding <= kBlock && std::all_of(out + length - padding, out + length, isPadding);
  return isPadded ? length - padding : kForeign;
}

}  // namespace chorale
