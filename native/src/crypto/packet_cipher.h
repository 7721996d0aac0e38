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

/** Which form of an inline key a packet is encrypted with. Other keys have a single one. */
enum class KeyForm { kSingle, kStandard, kLegacy };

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
  /** Starts a new session, if the format has sessions: the counter of the current one may have been rolled back. */
  virtual void Renew() {}
  /** The number of session renewals since the last call. */
  virtual uint32_t TakeRenewals() { return 0; }
};

/** Whether the peers read nonces with a random part. */
enum class SaltSupport { kUnknown, kAll, kNotAll };

/** `cipher` and `hash` are values of totem.crypto_cipher and totem.crypto_hash. */
struct CipherOptions {
  std::string cipher;
  std::string hash;
  const uint8_t* key;
  size_t keyBytes;
  /** Shared by all keys of a node, because a peer may not send anything with a new key for a long time. */
  std::shared_ptr<SaltSupport> saltSupport = std::make_shared<SaltSupport>(SaltSupport::kUnknown);
};

/** Kronosnet's format: AES-CBC, then an HMAC over the result. Returns null and sets `error` on failure. */
std::unique_ptr<PacketCipher> MakeKnetCipher(const CipherOptions& options, std::string* error);

/**
 * Chorale's own format: an AEAD cipher with a key per sender session, and replay protection. Returns null without an error for other
 * cipher names.
 */
std::unique_ptr<PacketCipher> MakeSessionCipher(const CipherOptions& options, std::string* error);

}  // namespace chorale
