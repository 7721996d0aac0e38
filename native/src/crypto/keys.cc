#include "keys.h"

#include <algorithm>
#include <string>
#include <vector>

#include "../binding.h"

namespace chorale {

namespace {

constexpr size_t kMaxPacket = 65536;

size_t SlotArgument(Napi::Value value) {
  const auto slot = Argument<uint32_t>(value);
  if (slot >= Keys::kSlots) throw Napi::RangeError::New(value.Env(), "A key slot must be 0 to 7.");
  return slot;
}

std::unique_ptr<PacketCipher> MakeCipher(Napi::Object options, Napi::Value secret, const Keys& keys) {
  const Napi::Uint8Array key = Argument<Napi::Uint8Array>(secret);
  std::string error;
  CipherOptions given = {options.Get("cipher").ToString(), options.Get("hash").ToString(), key.Data(),
                         key.ByteLength(), keys.gaps, keys.saltSupport};
  if (options.Has("sessionBytes")) given.sessionBytes = Argument<uint32_t>(options.Get("sessionBytes"));
  auto packetCipher = MakeSessionCipher(given, &error);
  if (!packetCipher && error.empty()) packetCipher = MakeKnetCipher(given, &error);
  if (!packetCipher) throw Napi::Error::New(options.Env(), error);
  return packetCipher;
}

}  // namespace

void Keys::EncryptBatch(Packet* packets, size_t count, bool legacy) {
  (legacy ? sending_->legacy : sending_->standard)->EncryptBatch(packets, count);
}

int Keys::Slot::Decrypt(const uint8_t* in, size_t bytes, uint8_t* out, Reply* reply, KeyForm* form) {
  int decrypted = standard->Decrypt(in, bytes, out, reply);
  if (!legacy) return decrypted;
  const bool isStandard = decrypted != kForeign;
  if (!isStandard) decrypted = legacy->Decrypt(in, bytes, out, reply);
  if (decrypted > 0 && form != nullptr) *form = isStandard ? KeyForm::kStandard : KeyForm::kLegacy;
  return decrypted;
}

int Keys::Decrypt(const uint8_t* in, size_t bytes, uint8_t* out, Reply* reply, KeyForm* form) {
  int decrypted = sending_ == nullptr ? kForeign : sending_->Decrypt(in, bytes, out, reply, form);
  for (size_t slot = 0; decrypted == kForeign && slot < kSlots; slot++) {
    Slot& other = slots_[slot];
    if (!other.standard || &other == sending_) continue;
    decrypted = other.Decrypt(in, bytes, out, reply, form);
    if (decrypted > 0) seen_ |= 1u << slot;
  }
  if (decrypted != kForeign || !acceptsClear_) return decrypted;
  std::copy_n(in, bytes, out);
  return static_cast<int>(bytes);
}

void Keys::Set(size_t slot, std::unique_ptr<PacketCipher> standard, std::unique_ptr<PacketCipher> legacy) {
  const uint32_t bit = 1u << slot;
  if (&slots_[slot] == sending_) sending_ = nullptr;
  loaded_ = standard ? loaded_ | bit : loaded_ & ~bit;
  seen_ &= ~bit;
  slots_[slot] = {std::move(standard), std::move(legacy)};
}

uint32_t Keys::TakeRenewals() {
  uint32_t renewals = 0;
  for (Slot& slot : slots_)
    if (slot.standard) renewals += slot.standard->TakeRenewals();
  return renewals;
}

/** The JavaScript side of keys: NativeCryptor in core/platform/native.ts. */
class CryptorObject : public Wrapped<CryptorObject> {
 public:
  using Wrapped::Wrapped;

  static void Define(Napi::Object exports) {
    ExportClass(exports, "Cryptor", {
      Method<&CryptorObject::Set>("set"),
      Method<&CryptorObject::Forget>("forget"),
      Method<&CryptorObject::SendWith>("sendWith"),
      Method<&CryptorObject::AcceptClear>("acceptClear"),
      Method<&CryptorObject::TakeSeen>("takeSeen"),
      Method<&CryptorObject::SetMaxGap>("setMaxGap"),
      Method<&CryptorObject::TakeRenewals>("takeRenewals"),
      Method<&CryptorObject::Encrypt>("encrypt"),
      Method<&CryptorObject::Decrypt>("decrypt"),
    });
  }

  void Set(Napi::Value slot, Napi::Object options) {
    const Napi::Value legacyKey = options.Get("legacyKey");
    auto standard = MakeCipher(options, options.Get("key"), *keys);
    keys->Set(SlotArgument(slot), std::move(standard), legacyKey.IsUndefined() ? nullptr : MakeCipher(options, legacyKey, *keys));
  }

  void Forget(Napi::Value slot) { keys->Set(SlotArgument(slot), nullptr, nullptr); }

  void SendWith(Napi::Value slot) { keys->SendWith(slot.IsNull() ? Keys::kSlots : SlotArgument(slot)); }

  void AcceptClear(bool accept) { keys->AcceptClear(accept); }

  uint32_t TakeSeen() { return keys->TakeSeen(); }

  void SetMaxGap(int64_t milliseconds) { keys->gaps->maxMs = milliseconds; }

  uint32_t TakeRenewals() { return keys->TakeRenewals(); }

  Napi::Value Encrypt(Napi::Uint8Array packet) {
    if (keys->Overhead() == 0) throw Napi::Error::New(Env(), "No key is in use.");
    std::vector<uint8_t> ciphertext(packet.ByteLength() + keys->Overhead());
    const iovec part = {packet.Data(), packet.ByteLength()};
    const size_t bytes = keys->Encrypt(&part, 1, ciphertext.data());
    return Napi::Buffer<uint8_t>::Copy(Env(), ciphertext.data(), bytes);
  }

  Napi::Value Decrypt(Napi::Uint8Array ciphertext, std::optional<Napi::Function> onReply) {
    if (ciphertext.ByteLength() > kMaxPacket) return Env().Null();
    std::vector<uint8_t> packet(ciphertext.ByteLength() + 1);
    Reply reply;
    const int bytes = keys->Decrypt(ciphertext.Data(), ciphertext.ByteLength(), packet.data(), &reply);
    if (reply.bytes > 0 && onReply) onReply->Call({Napi::Buffer<uint8_t>::Copy(Env(), reply.data, reply.bytes)});
    if (bytes < 0) return Env().Null();
    return Napi::Buffer<uint8_t>::Copy(Env(), packet.data(), static_cast<size_t>(bytes));
  }

  const std::shared_ptr<Keys> keys = std::make_shared<Keys>();
};

std::shared_ptr<Keys> KeysArgument(Napi::Value value) { return CryptorObject::Of(value, "A Cryptor is required.").keys; }

static const Exports kKeysExports(CryptorObject::Define);

}  // namespace chorale
