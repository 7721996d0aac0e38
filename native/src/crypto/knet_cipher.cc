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
    if (cipher.keyBytes > 0) usable_ = cbc_.emplace(ssl, options.key, cipher.keyBytes).usable();
    if (digest_ > 0) {
      void* fetched = ssl.EVP_MAC_fetch(nullptr, "HMAC", nullptr);
      if (fetched != nullptr) authentication_ = ssl.EVP_MAC_CTX_new(fetched);
      ssl.EVP_MAC_free(fetched);
      const OpenSslParameter parameters[] = {
          {"digest", kUtf8String, hash.fetched, std::char_traits<char>::length(hash.fetched), SIZE_MAX}, {}};
      usable_ = usable_ && authentication_ != nullptr &&
                ssl.EVP_MAC_init(authentication_, options.key, options.keyBytes, parameters) == 1;
    }
  }

  // This wipes the key.
  ~KnetCipher() override { ssl_.EVP_MAC_CTX_free(authentication_); }

  bool usable() const { return usable_; }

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
      const bool isDone = isEncrypted && (digest_ == 0 || Authenticate(one->out, one->bytes, one->out + one->bytes));
      one->bytes = isDone ? one->bytes + digest_ : 0;
    }
  }

  int Decrypt(const uint8_t* in, size_t bytes, uint8_t* out, Reply*) override {
    if (bytes <= digest_) return kForeign;
    bytes -= digest_;
    uint8_t digest[kMaxDigest];
    if (digest_ > 0 && (!Authenticate(in, bytes, digest) || ssl_.CRYPTO_memcmp(digest, in + bytes, digest_) != 0)) return kForeign;
    if (cbc_) return cbc_->Decrypt(in, bytes, out);
    std::copy_n(in, bytes, out);
    return static_cast<int>(bytes);
  }

 private:
  bool Authenticate(const uint8_t* data, size_t bytes, uint8_t* out) {
    size_t written = 0;
    // A null key restarts the MAC with the previous key.
    return ssl_.EVP_MAC_init(authentication_, nullptr, 0, nullptr) == 1 &&
           ssl_.EVP_MAC_update(authentication_, data, bytes) == 1 &&
           ssl_.EVP_MAC_final(authentication_, out, &written, kMaxDigest) == 1 && written == digest_;
  }

  const OpenSsl& ssl_;
  const size_t digest_;
  bool usable_ = true;
  std::optional<AesCbc> cbc_;
  void* authentication_ = nullptr;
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
