#pragma once

#include <sys/uio.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace chorale {

/** Returned in place of a packet length. */
enum DecryptResult : int {
  /** The packet was not encrypted with this key. */
  kForeign = -1,
  /** The packet is a replay. */
  kRepeated = -2,
  /** The packet belongs to the session handshake, and there is nothing to deliver. */
  kNothing = -3,
};

/** A handshake packet to return to the sender; `bytes` is 0 if there is none. */
struct Reply {
  uint8_t data[64];
  size_t bytes = 0;
};

constexpr char kNoOpenSsl[] =
    "Encryption needs OpenSSL 3: use the Node.js build from nodejs.org, or install libcrypto.so.3.";

/** One packet of a batch to encrypt. */
struct Packet {
  const iovec* parts;
  size_t count;
  /** Has room for the parts and the cipher's overhead. */
  uint8_t* out;
  /** Set to the encrypted length, or to 0 on failure. */
  size_t bytes;

  /** Returns the length of the parts. */
  size_t CopyTo(uint8_t* to) const {
    uint8_t* end = to;
    for (size_t i = 0; i < count; i++) end = std::copy_n(static_cast<const uint8_t*>(parts[i].iov_base), parts[i].iov_len, end);
    return static_cast<size_t>(end - to);
  }
};

/** Encrypts and decrypts packets with one key. */
class PacketCipher {
 public:
  virtual ~PacketCipher() = default;
  /** Maximum number of bytes that encryption adds to a packet. */
  virtual size_t Overhead() const = 0;
  /** Encrypts the parts as one packet. Returns its length, or 0 on failure. */
  virtual size_t Encrypt(const iovec* parts, size_t count, uint8_t* out) = 0;
  virtual void EncryptBatch(Packet* packets, size_t count) {
    for (Packet* one = packets; one < packets + count; one++) one->bytes = Encrypt(one->parts, one->count, one->out);
  }
  /** Decrypts a packet; `out` has room for `bytes`. Returns the plaintext length, or a DecryptResult. */
  virtual int Decrypt(const uint8_t* in, size_t bytes, uint8_t* out, Reply* reply) = 0;
  /** The number of sessions that a possible rollback has ended since the last call. */
  virtual uint32_t TakeRenewals() { return 0; }
};

/** A machine that resumes from a snapshot has its old counters. The wall clock is the one that hypervisors correct on resume. */
struct ClockGaps {
  /** The number of times that the wall clock has moved by more than `maxMs` between two calls. */
  uint32_t Count();

  int64_t maxMs = 10'000;
  int64_t lastMs = 0;
  uint32_t count = 0;
};

/** Below the limits for one AES-GCM key in libsodium's manual (350 GB) and in RFC 8446, section 5.5. */
constexpr uint64_t kMaxSessionBytes = uint64_t{1} << 38;

/** `cipher` and `hash` are values of totem.crypto_cipher and totem.crypto_hash. */
struct CipherOptions {
  std::string cipher;
  std::string hash;
  const uint8_t* key;
  size_t keyBytes;
  /** Shared by all keys of a node or a channel, so that an idle key sees no gap. */
  std::shared_ptr<ClockGaps> gaps;
  uint64_t sessionBytes = kMaxSessionBytes;
};

/** Kronosnet's format: AES-CBC, then an HMAC over the result. Returns null and sets `error` on failure. */
std::unique_ptr<PacketCipher> MakeKnetCipher(const CipherOptions& options, std::string* error);

/**
 * Chorale's own format: an AEAD cipher with a key per sender session, and replay protection. Returns null without an error for other
 * cipher names.
 */
std::unique_ptr<PacketCipher> MakeSessionCipher(const CipherOptions& options, std::string* error);

}  // namespace chorale
