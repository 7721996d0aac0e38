#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace chorale {

/** In place of a packet's length. */
enum Opening : int {
  /** Nobody with this key sealed it. */
  kForeign = -1,
  /** It has come before. */
  kRepeated = -2,
  /** It was for the encryption itself. */
  kNothing = -3,
};

/** What is to be sent back to who sent a packet; `bytes` is 0 for nothing. */
struct Reply {
  uint8_t data[64];
  size_t bytes = 0;
};

/** Which form of an inline key a packet is encrypted with. Other keys have a single one. */
enum class KeyForm { kSingle, kStandard, kLegacy };

constexpr char kNoOpenSsl[] =
    "There is no OpenSSL 3 to encrypt with: use Node.js as nodejs.org has it, or install libcrypto.so.3.";

/** Seals packets with one key, and opens them. */
class Sealing {
 public:
  virtual ~Sealing() = default;
  /** Bytes that a sealed packet has more than the packet, at the most. */
  virtual size_t Overhead() const = 0;
  /** Writes the parts as one sealed packet. Returns its length; 0 if that failed. */
  virtual size_t Seal(const iovec* parts, size_t count, uint8_t* out) = 0;
  /** Writes the packet that was sealed; `out` has room for `bytes`. Returns its length, or an Opening. */
  virtual int Open(const uint8_t* in, size_t bytes, uint8_t* out, Reply* reply) = 0;
  /** Starts a new session, if the format has sessions: the counter of the current one may have been rolled back. */
  virtual void Renew() {}
  /** How many sessions were started after the first, since the last call. */
  virtual uint32_t TakeRenewals() { return 0; }
};

/** Whether the peers read nonces with a random part. */
enum class SaltSupport { kUnknown, kAll, kNotAll };

/** Names as totem.crypto_cipher and totem.crypto_hash have them. */
struct SealingOptions {
  std::string cipher;
  std::string hash;
  const uint8_t* key;
  size_t keyBytes;
  /** Shared by all keys of a node, because a peer may not send anything with a new key for a long time. */
  std::shared_ptr<SaltSupport> saltSupport = std::make_shared<SaltSupport>(SaltSupport::kUnknown);
};

/** Kronosnet's own format: AES-CBC, then HMAC over all of it. Null with `error` set if it cannot be. */
std::unique_ptr<Sealing> MakeKnetSealing(const SealingOptions& options, std::string* error);

/**
 * Chorale's own format: an authenticated cipher with a key for each sender's life, and protection against packets that somebody has
 * recorded. Null without an error if the cipher is none of these.
 */
std::unique_ptr<Sealing> MakeSessionSealing(const SealingOptions& options, std::string* error);

}  // namespace chorale
