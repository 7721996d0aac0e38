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
  size_t Overhead() const { return sending_ == nullptr ? 0 : sending_->Overhead(); }
  size_t Encrypt(const iovec* parts, size_t count, uint8_t* out) { return sending_->Encrypt(parts, count, out); }
  void EncryptBatch(Packet* packets, size_t count) { sending_->EncryptBatch(packets, count); }
  /** Returns the plaintext length, or a DecryptResult. */
  int Decrypt(const uint8_t* in, size_t bytes, uint8_t* out, Reply* reply);

  /** A null `cipher` clears the slot. */
  void Set(size_t slot, std::unique_ptr<PacketCipher> cipher);
  /** A `slot` of kSlots selects cleartext. */
  void SendWith(size_t slot) { sending_ = slot < kSlots ? slots_[slot].get() : nullptr; }
  void AcceptClear(bool accept) { acceptsClear_ = accept; }
  /** A bit for each slot whose key has decrypted a packet since the last call while it was not the sending key. */
  uint32_t TakeSeen() { return std::exchange(seen_, 0); }
  uint32_t TakeRenewals();

  const std::shared_ptr<ClockGaps> gaps = std::make_shared<ClockGaps>();

 private:
  std::array<std::unique_ptr<PacketCipher>, kSlots> slots_;
  PacketCipher* sending_ = nullptr;
  /** A bit for each slot that has a key. */
  uint32_t loaded_ = 0;
  uint32_t seen_ = 0;
  bool acceptsClear_ = true;
};

/** The keys of a Cryptor. Throws a TypeError for any other value. */
std::shared_ptr<Keys> KeysArgument(Napi::Value value);

}  // namespace chorale
