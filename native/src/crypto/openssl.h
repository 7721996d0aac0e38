#pragma once

#include <cstddef>
#include <cstdint>

namespace chorale {

/** One entry of the lists that OpenSSL 3 takes parameters in (OSSL_PARAM). */
struct OpenSslParameter {
  const char* key;
  unsigned type;
  const void* data;
  size_t bytes;
  size_t returned;
};
constexpr unsigned kUtf8String = 4;

/**
 * The functions of OpenSSL 3 that sealing needs, by their names there. They are looked up in the running program: Node.js exports
 * those that it was built with. One that hides them, or has another library, leaves the system's libcrypto.
 */
struct OpenSsl {
  void* (*EVP_CIPHER_fetch)(void* library, const char* name, const char* properties);
  void (*EVP_CIPHER_free)(void* cipher);
  void* (*EVP_CIPHER_CTX_new)();
  void (*EVP_CIPHER_CTX_free)(void* context);
  int (*EVP_CIPHER_CTX_ctrl)(void* context, int type, int number, void* data);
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
  int (*RAND_bytes)(uint8_t* out, int bytes);

  /** Null if there is none. */
  static const OpenSsl* Find();
};

}  // namespace chorale
