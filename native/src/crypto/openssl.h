#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>

#include "../library.h"

namespace chorale {

/** OpenSSL 3's OSSL_PARAM. */
struct OpenSslParameter {
  const char* key;
  unsigned type;
  const void* data;
  size_t bytes;
  size_t returned;
};
constexpr unsigned kUtf8String = 4;

/**
 * The OpenSSL 3 functions that packet encryption needs. They are resolved in the running program, because Node.js exports its own
 * copy. The system's libcrypto is the fallback.
 */
struct OpenSsl : Library {
  void* (*EVP_CIPHER_fetch)(void* library, const char* name, const char* properties) = Take("EVP_CIPHER_fetch");
  void (*EVP_CIPHER_free)(void* cipher) = Take("EVP_CIPHER_free");
  void* (*EVP_CIPHER_CTX_new)() = Take("EVP_CIPHER_CTX_new");
  void (*EVP_CIPHER_CTX_free)(void* context) = Take("EVP_CIPHER_CTX_free");
  int (*EVP_CIPHER_CTX_ctrl)(void* context, int type, int number, void* data) = Take("EVP_CIPHER_CTX_ctrl");
  int (*EVP_CIPHER_CTX_set_padding)(void* context, int pads) = Take("EVP_CIPHER_CTX_set_padding");
  int (*EVP_EncryptInit_ex)(void* context, const void* cipher, void* engine, const void* key, const void* iv) = Take("EVP_EncryptInit_ex");
  int (*EVP_EncryptUpdate)(void* context, uint8_t* out, int* written, const uint8_t* in, int bytes) = Take("EVP_EncryptUpdate");
  int (*EVP_EncryptFinal_ex)(void* context, uint8_t* out, int* written) = Take("EVP_EncryptFinal_ex");
  int (*EVP_DecryptInit_ex)(void* context, const void* cipher, void* engine, const void* key, const void* iv) = Take("EVP_DecryptInit_ex");
  int (*EVP_DecryptUpdate)(void* context, uint8_t* out, int* written, const uint8_t* in, int bytes) = Take("EVP_DecryptUpdate");
  int (*EVP_DecryptFinal_ex)(void* context, uint8_t* out, int* written) = Take("EVP_DecryptFinal_ex");
  void* (*EVP_MAC_fetch)(void* library, const char* name, const char* properties) = Take("EVP_MAC_fetch");
  void (*EVP_MAC_free)(void* mac) = Take("EVP_MAC_free");
  void* (*EVP_MAC_CTX_new)(void* mac) = Take("EVP_MAC_CTX_new");
  void (*EVP_MAC_CTX_free)(void* context) = Take("EVP_MAC_CTX_free");
  int (*EVP_MAC_init)(void* context, const uint8_t* key, size_t bytes, const OpenSslParameter* parameters) = Take("EVP_MAC_init");
  int (*EVP_MAC_update)(void* context, const uint8_t* data, size_t bytes) = Take("EVP_MAC_update");
  int (*EVP_MAC_final)(void* context, uint8_t* out, size_t* written, size_t room) = Take("EVP_MAC_final");
  int (*CRYPTO_memcmp)(const void* a, const void* b, size_t bytes) = Take("CRYPTO_memcmp");
  int (*RAND_bytes)(uint8_t* out, int bytes) = Take("RAND_bytes");

  /** Returns null if OpenSSL 3 is unavailable. */
  static const OpenSsl* Find() {
    static const OpenSsl own{{RTLD_DEFAULT}};
    if (own.missing == nullptr) return &own;
    static const OpenSsl system{{dlopen("libcrypto.so.3", RTLD_NOW | RTLD_LOCAL)}};
    return system.missing == nullptr ? &system : nullptr;
  }

  /** An object of OpenSSL. Freeing a context wipes its key. */
  using Owned = std::unique_ptr<void, void (*)(void*)>;

  Owned NewContext() const { return {EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free}; }
  Owned FetchCipher(const char* name) const { return {EVP_CIPHER_fetch(nullptr, name, nullptr), EVP_CIPHER_free}; }
};

class Hmac {
 public:
  Hmac(const OpenSsl& ssl, const char* hash, const uint8_t* key, size_t keyBytes) : ssl_(ssl), context_(nullptr, ssl.EVP_MAC_CTX_free) {
    const OpenSsl::Owned mac(ssl.EVP_MAC_fetch(nullptr, "HMAC", nullptr), ssl.EVP_MAC_free);
    if (mac) context_.reset(ssl.EVP_MAC_CTX_new(mac.get()));
    const OpenSslParameter parameters[] = {{"digest", kUtf8String, hash, std::strlen(hash), SIZE_MAX}, {}};
    if (context_ && ssl.EVP_MAC_init(context_.get(), key, keyBytes, parameters) != 1) context_.reset();
  }

  bool usable() const { return context_ != nullptr; }

  bool Compute(const uint8_t* data, size_t bytes, uint8_t* digest, size_t digestBytes) {
    size_t written = 0;
    // A null key restarts the MAC with the previous key.
    return ssl_.EVP_MAC_init(context_.get(), nullptr, 0, nullptr) == 1 && ssl_.EVP_MAC_update(context_.get(), data, bytes) == 1 &&
           ssl_.EVP_MAC_final(context_.get(), digest, &written, digestBytes) == 1 && written == digestBytes;
  }

 private:
  const OpenSsl& ssl_;
  OpenSsl::Owned context_;
};

}  // namespace chorale
