#pragma once

#include <napi.h>

#include <array>
#include <memory>
#include <utility>

#include "packet_cipher.h"

namespace chorale {

/**
 * The keys of a node. During a key rotation packets are encrypted with one and decrypted with any. Shared by all that sends and
 * receives.
 */
class Keys {
 public:
  static constexpr size_t kSlots = 8;

  /** Whether no key is loaded, so that packets are neither encrypted nor decrypted. */
  bool none() const { return loaded_ == 0; }
  size_t Overhead() const { return sending_ == nullptr ? 0 : sending_->standard->Overhead(); }
  bool HasLegacyForm() const { return sending_ != nullptr && sending_->legacy != nullptr; }
  size_t Encrypt(const iovec* parts, size_t count, uint8_t* out);
  /** `legacy` requires HasLegacyForm(). */
  void EncryptBatch(Packet* packets, size_t count, bool legacy);
  /** Returns the plaintext length, or a DecryptResult. */
  int Decrypt(const uint8_t* in, size_t bytes, uint8_t* out, Reply* reply, KeyForm* form = nullptr);

  /** A null `standard` clears the slot. */
  void Set(size_t slot, std::unique_ptr<PacketCipher> standard, std::unique_ptr<PacketCipher> legacy);
  /** A `slot` of kSlots selects cleartext. */
  void SendWith(size_t slot) { sending_ = slot < kSlots && slots_[slot].standard ? &slots_[slot] : nullptr; }
  void AcceptClear(bool accept) { acceptsClear_ = accept; }
  /** A bit for each slot whose key has decrypted a packet since the last call while it was not the sending key. */
  uint32_t TakeSeen() { return std::exchange(seen_, 0); }
  /** Sessions are renewed when the wall clock has moved by more than this between two packets; 0: never. */
  void SetMaxGap(int64_t milliseconds) { maxGapMs_ = milliseconds; }
  uint32_t TakeRenewals();
  const std::shared_ptr<SaltSupport>& saltSupport() const { return saltSupport_; }

 private:
  struct Slot {
    std::unique_ptr<PacketCipher> standard;
    std::unique_ptr<PacketCipher> legacy;
    int Decrypt(const uint8_t* in, size_t bytes, uint8_t* out, Reply* reply, KeyForm* form);
  };

  void RenewAfterGap();

  std::array<Slot, kSlots> slots_;
  Slot* sending_ = nullptr;
  /** A bit for each slot that has a key. */
  uint32_t loaded_ = 0;
  uint32_t seen_ = 0;
  int64_t maxGapMs_ = 0;
  int64_t lastPacketMs_ = 0;
  bool acceptsClear_ = true;
  const std::shared_ptr<SaltSupport> saltSupport_ = std::make_shared<SaltSupport>(SaltSupport::kUnknown);
};

/** The JavaScript side of keys: NativeCryptor in core/platform/native.ts. */
class CryptorObject : public Napi::ObjectWrap<CryptorObject> {
 public:
  static void Define(Napi::Env env, Napi::Object exports);
  explicit CryptorObject(const Napi::CallbackInfo& info);
  /** The keys behind a JavaScript value; throws a TypeError if there are none. */
  static std::shared_ptr<Keys> From(Napi::Value value);

 private:
  void Set(const Napi::CallbackInfo& info);
  void Forget(const Napi::CallbackInfo& info);
  void SendWith(const Napi::CallbackInfo& info);
  void AcceptClear(const Napi::CallbackInfo& info);
  Napi::Value TakeSeen(const Napi::CallbackInfo& info);
  void SetMaxGap(const Napi::CallbackInfo& info);
  Napi::Value TakeRenewals(const Napi::CallbackInfo& info);
  Napi::Value Encrypt(const Napi::CallbackInfo& info);
  Napi::Value Decrypt(const Napi::CallbackInfo& info);

  std::shared_ptr<Keys> keys_ = std::make_shared<Keys>();
};

}  // namespace chorale
