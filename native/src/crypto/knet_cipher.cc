#include <algorithm>
#include <optional>

#include "aes_cbc.h"
#include "openssl.h"
#include "packet_cipher.h"

namespace chorale {

namespace {

constexpr size_t kMaxDigest = 64;

struct Cipher {
  const char* name;
  size_t keyBytes;
};
constexpr Cipher kCiphers[] = {{"none", 0}, {"aes128", 16}, {"aes192", 24}, {"aes256", 32}};

struct Hash {
  const char* name;
  const char* fetched;
  size_t bytes;
};
constexpr Hash kHashes[] = {
    {"none", nullptr, 0},    {"md5", "MD5", 16},       {"sha1", "SHA1", 20},
    {"sha256", "SHA256", 32}, {"sha384", "SHA384", 48}, {"sha512", "SHA512", 64},
};

template <typename Entry, size_t count>
const Entry* FindByName(const Entry (&entries)[count], const std::string& name) {
  const auto* found = std::find_if(entries, entries + count, [&](const Entry& entry) { return name == entry.name; });
  return found == entries + count ? nullptr : found;
}

class KnetCipher : public PacketCipher {
 public:
  KnetCipher(const OpenSsl& ssl, const Cipher& cipher, const Hash& hash, const CipherOptions& options)
      : ssl_(ssl), digest_(hash.bytes) {
    if (cipher.keyBytes > 0) cbc_.emplace(ssl, options.key, cipher.keyBytes);
    if (digest_ > 0) hmac_.emplace(ssl, hash.fetched, options.key, options.keyBytes);
  }

  bool usable() const { return (!cbc_ || cbc_->usable()) && (!hmac_ || hmac_->usable()); }

  size_t Overhead() const override { return (cbc_ ? 2 * AesCbc::kBlock : 0) + digest_; }

  size_t Encrypt(const iovec* parts, size_t count, uint8_t* out) override {
    Packet packet = {parts, count, out, 0};
    EncryptBatch(&packet, 1);
    return packet.bytes;
  }

  void EncryptBatch(Packet* packets, size_t count) override {
    const bool isEncrypted = !cbc_ || cbc_->Encrypt(packets, count);
    for (Packet* one = packets; one < packets + count; one++) {
      if (!cbc_) one->bytes = one->CopyTo(one->out);
      const bool isDone = isEncrypted && (digest_ == 0 || hmac_->Compute(one->out, one->bytes, one->out + one->bytes, digest_));
      one->bytes = isDone ? one->bytes + digest_ : 0;
    }
  }

  int Decrypt(const uint8_t* in, size_t bytes, uint8_t* out, Reply*) override {
    if (bytes <= digest_) return kForeign;
    bytes -= digest_;
    uint8_t digest[kMaxDigest];
    if (digest_ > 0 && (!hmac_->Compute(in, bytes, digest, digest_) || ssl_.CRYPTO_memcmp(digest, in + bytes, digest_) != 0)) return kForeign;
    if (cbc_) return cbc_->Decrypt(in, bytes, out);
    std::copy_n(in, bytes, out);
    return static_cast<int>(bytes);
  }

 private:
  const OpenSsl& ssl_;
  const size_t digest_;
  std::optional<AesCbc> cbc_;
  std::optional<Hmac> hmac_;
};

}  // namespace

std::unique_ptr<PacketCipher> MakeKnetCipher(const CipherOptions& options, std::string* error) {
  const Cipher* cipher = FindByName(kCiphers, options.cipher);
  const Hash* hash = FindByName(kHashes, options.hash);
  const OpenSsl* ssl = OpenSsl::Find();
  if (cipher == nullptr || hash == nullptr) {
    *error = "There is no cipher " + options.cipher + " with a hash " + options.hash + ".";
  } else if (options.keyBytes < cipher->keyBytes) {
    *error = "The key is too short for " + options.cipher + ".";
  } else if (ssl == nullptr) {
    *error = kNoOpenSsl;
  } else {
    auto packetCipher = std::make_unique<KnetCipher>(*ssl, *cipher, *hash, options);
    if (packetCipher->usable()) return packetCipher;
    *error = "OpenSSL has no " + options.cipher + " with " + options.hash + " here; FIPS mode may forbid them.";
  }
  return nullptr;
}

}  // namespace chorale
