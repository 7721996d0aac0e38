#include "openssl.h"

#include <dlfcn.h>

namespace chorale {

namespace {

/** Returns true if `library` has all required functions. */
bool Load(void* library, OpenSsl* out) {
  bool complete = true;
  const auto find = [&](auto* function, const char* name) {
    void* found = dlsym(library, name);
    *reinterpret_cast<void**>(function) = found;
    complete = complete && found != nullptr;
  };
#define FIND(name) find(&out->name, #name)
  FIND(EVP_CIPHER_fetch);
  FIND(EVP_CIPHER_free);
  FIND(EVP_CIPHER_CTX_new);
  FIND(EVP_CIPHER_CTX_free);
  FIND(EVP_CIPHER_CTX_ctrl);
  FIND(EVP_CIPHER_CTX_set_padding);
  FIND(EVP_EncryptInit_ex);
  FIND(EVP_EncryptUpdate);
  FIND(EVP_EncryptFinal_ex);
  FIND(EVP_DecryptInit_ex);
  FIND(EVP_DecryptUpdate);
  FIND(EVP_DecryptFinal_ex);
  FIND(EVP_MAC_fetch);
  FIND(EVP_MAC_free);
  FIND(EVP_MAC_CTX_new);
  FIND(EVP_MAC_CTX_free);
  FIND(EVP_MAC_init);
  FIND(EVP_MAC_update);
  FIND(EVP_MAC_final);
  FIND(CRYPTO_memcmp);
  FIND(RAND_bytes);
#undef FIND
  return complete;
}

const OpenSsl* Search() {
  static OpenSsl found;
  if (Load(RTLD_DEFAULT, &found)) return &found;
  void* library = dlopen("libcrypto.so.3", RTLD_NOW | RTLD_LOCAL);
  return library != nullptr && Load(library, &found) ? &found : nullptr;
}

}  // namespace

const OpenSsl* OpenSsl::Find() {
  static const OpenSsl* found = Search();
  return found;
}

}  // namespace chorale
