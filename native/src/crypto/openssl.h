#pragma once

#include <cstddef>
#include <cstdint>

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
struct OpenSsl {
  void* (*EVP_CIPHER_fetch)(void* library, const char* name, const char* properties);
  void (*EVP_CIPHER_free)(void* cipher);
  void* (*EVP_CIPHER_CTX_new)();
  void (*EVP_CIPHER_CTX_free)(void* context);
  int (*EVP_CIPHER_CTX_ctrl)(void* context, int type, int number, void* data);
  int (*EVP_CIPHER_CTX_set_padding)(void* context, int pads);
  int (*EVP_EncryptInit_ex)(void* context, const void* cipher, void* engine, const uint8_t* key, const uint8_t* iv);
  int (*EVP_EncryptUpdate)(void* context, uint8_t* out, int* written, const uint8_t* in, int bytes);
  int (*EVP_EncryptFinal_ex)(void* context, uint8_t* out, int* written);
  int (*EVP_DecryptInit_ex)(void* context, const void* cipher, void* engine, const uint8_t* key, const uint8_t* iv);
  int (*EVP_DecryptUpdate)(void* context, uint8_t* out, int* written, const uint8_t* in, int bytes);
  int (*EVP_DecryptFinal_ex)(void* context, uint8_t* out, int* written);
  void* (*EVP_MAC_fetch)(void* library, const char* name, const char* properties);
  void (*EVP_MAC_free)(void* mac);
  void* (*EVP_MAC_CTX_new)(void* mac);
  void (*EVP_MAC_CTX_free)(void* context);
  int (*EVP_MAC_init)(void* context, const uint8_t* key, size_t bytes, const OpenSslParameter* parameters);
  int (*EVP_MAC_update)(void* context, const uint8_t* data, size_t bytes);
  int (*EVP_MAC_final)(void* context, uint8_t* out, size_t* written, size_t room);
  int (*CRYPTO_memcmp)(const void* a, const void* b, size_t bytes);
  int (*RAND_bytes)(uint8_t* out, int bytes);

  /** Returns null if OpenSSL 3 is unavailable. */
  static const OpenSsl* Find();
};

}  // namespace chorale
