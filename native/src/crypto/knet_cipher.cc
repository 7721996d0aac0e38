#include <algorithm>
#include <array>

#include "openssl.h"
#include "packet_cipher.h"

namespace chorale {

namespace {

constexpr size_t kBlock = 16;
constexpr size_t kMaxDigest = 64;
/** IVs are generated in batches: one at a time they cost nearly as much as the encryption. */
constexpr size_t kIvBatch = 64;

struct Cipher {
  const char* name;
  const char* fetched;
  size_t keyBytes;
};
constexpr Cipher kCiphers[] = {
    {"none", nullptr, 0},
    {"aes128", "AES-128-CBC", 16},
    {"aes192", "AES-192-CBC", 24},
    {"aes256", "AES-256-CBC", 32},
};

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

bool SameBytes(const uint8_t* a, const uint8_t* b, size_t bytes) {
  // Constant-time comparison.
  volatile uint8_t difference = 0;
  for (size_t i = 0; i < bytes; i++) difference = difference | (a[i] ^ b[i]);
  return difference == 0;
}

class KnetCipher : public PacketCipher {
 public:
  KnetCipher(const OpenSsl& ssl, const Cipher& cipher, const Hash& hash, const CipherOptions& options)
      : ssl_(ssl), encrypts_(cipher.fetched != nullptr), digest_(hash.bytes) {
    if (encrypts_) {
      void* fetched = ssl.EVP_CIPHER_fetch(nullptr, cipher.fetched, nullptr);
      encryption_ = ssl.EVP_CIPHER_CTX_new();
      decryption_ = ssl.EVP_CIPHER_CTX_new();
      usable_ = fetched != nullptr && ssl.EVP_EncryptInit_ex(encryption_, fetched, nullptr, options.key, nullptr) == 1 &&
                ssl.EVP_DecryptInit_ex(decryption_, fetched, nullptr, options.key, nullptr) == 1;
      ssl.EVP_CIPHER_free(fetched);
    }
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

  ~KnetCipher() override {
    // These calls wipe the keys.
    ssl_.EVP_CIPHER_CTX_free(encryption_);
    ssl_.EVP_CIPHER_CTX_free(decryption_);
    ssl_.EVP_MAC_CTX_free(authentication_);
  }

  bool usable() const { return usable_; }

  size_t Overhead() const override { return (encrypts_ ? 2 * kBlock : 0) + digest_; }

  size_t Encrypt(const iovec* parts, size_t count, uint8_t* out) override {
    const size_t bytes = encrypts_ ? EncryptCbc(parts, count, out) : Copy(parts, count, out);
    if (bytes == 0 || digest_ == 0) return bytes;
    return Authenticate(out, bytes, out + bytes) ? bytes + digest_ : 0;
  }

  int Decrypt(const uint8_t* in, size_t bytes, uint8_t* out, Reply*) override {
    if (bytes <= digest_) return kForeign;
    bytes -= digest_;
    uint8_t digest[kMaxDigest];
    if (digest_ > 0 && (!Authenticate(in, bytes, digest) || !SameBytes(digest, in + bytes, digest_))) return kForeign;
    if (!encrypts_) {
      std::copy_n(in, bytes, out);
      return static_cast<int>(bytes);
    }
    if (bytes < 2 * kBlock || bytes % kBlock != 0) return kForeign;
    int decrypted = 0;
    int rest = 0;
    const bool isWhole = ssl_.EVP_DecryptInit_ex(decryption_, nullptr, nullptr, nullptr, in) == 1 &&
                         ssl_.EVP_DecryptUpdate(decryption_, out, &decrypted, in + kBlock, static_cast<int>(bytes - kBlock)) == 1 &&
                         ssl_.EVP_DecryptFinal_ex(decryption_, out + decrypted, &rest) == 1;
    return isWhole ? decrypted + rest : kForeign;
  }

 private:
  static size_t Copy(const iovec* parts, size_t count, uint8_t* out) {
    uint8_t* end = out;
    for (size_t i = 0; i < count; i++) end = std::copy_n(static_cast<const uint8_t*>(parts[i].iov_base), parts[i].iov_len, end);
    return static_cast<size_t>(end - out);
  }

  size_t EncryptCbc(const iovec* parts, size_t count, uint8_t* out) {
    if (!NextIv(out)) return 0;
    size_t at = kBlock;
    if (ssl_.EVP_EncryptInit_ex(encryption_, nullptr, nullptr, nullptr, out) != 1) return 0;
    int written = 0;
    for (size_t i = 0; i < count; i++) {
      const auto* part = static_cast<const uint8_t*>(parts[i].iov_base);
      if (ssl_.EVP_EncryptUpdate(encryption_, out + at, &written, part, static_cast<int>(parts[i].iov_len)) != 1) return 0;
      at += static_cast<size_t>(written);
    }
    if (ssl_.EVP_EncryptFinal_ex(encryption_, out + at, &written) != 1) return 0;
    return at + static_cast<size_t>(written);
  }

  bool NextIv(uint8_t* out) {
    if (nextIv_ == kIvBatch) {
      if (ssl_.RAND_bytes(ivs_.data(), ivs_.size()) != 1) return false;
      nextIv_ = 0;
    }
    std::copy_n(ivs_.data() + kBlock * nextIv_++, kBlock, out);
    return true;
  }

  bool Authenticate(const uint8_t* data, size_t bytes, uint8_t* out) {
    size_t written = 0;
    // A null key restarts the MAC with the previous key.
    return ssl_.EVP_MAC_init(authentication_, nullptr, 0, nullptr) == 1 &&
           ssl_.EVP_MAC_update(authentication_, data, bytes) == 1 &&
           ssl_.EVP_MAC_final(authentication_, out, &written, kMaxDigest) == 1 && written == digest_;
  }

  const OpenSsl& ssl_;
  const bool encrypts_;
  const size_t digest_;
  bool usable_ = true;
  void* encryption_ = nullptr;
  void* decryption_ = nullptr;
  void* authentication_ = nullptr;
  std::array<uint8_t, kBlock * kIvBatch> ivs_;
  size_t nextIv_ = kIvBatch;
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
