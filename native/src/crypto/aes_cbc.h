#pragma once

#include <array>

#include "openssl.h"
#include "packet_cipher.h"

namespace chorale {

/** AES-CBC with PKCS#7 padding, and a random IV in front of each packet. */
class AesCbc {
 public:
  static constexpr size_t kBlock = 16;

  /** `keyBytes` is 16, 24 or 32. */
  AesCbc(const OpenSsl& ssl, const uint8_t* key, size_t keyBytes);

  bool usable() const { return chained_ != nullptr && blocks_ != nullptr && decryption_ != nullptr; }
  /** After a failure, the packets' memory may hold plaintext. */
  bool Encrypt(Packet* packets, size_t count);
  /** Returns the plaintext length, or kForeign. */
  int Decrypt(const uint8_t* in, size_t bytes, uint8_t* out);

 private:
  /** IVs are generated in batches: one at a time they cost nearly as much as the encryption. */
  static constexpr size_t kIvBatch = 64;

  OpenSsl::Owned NewContext(const char* mode, const uint8_t* key, size_t keyBytes, bool encrypts) const;
  bool Pad(Packet* packet);
  bool EncryptInterleaved(const Packet* packets, size_t count);
  bool EncryptInPlace(void* context, uint8_t* data, size_t bytes);

  const OpenSsl& ssl_;
  const OpenSsl::Owned chained_;
  const OpenSsl::Owned blocks_;
  const OpenSsl::Owned decryption_;
  std::array<uint8_t, kBlock * kIvBatch> ivs_;
  size_t nextIv_ = kIvBatch;
};

}  // namespace chorale
