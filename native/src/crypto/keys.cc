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
                         key.ByteLength(), keys.gaps};
  if (options.Has("sessionBytes")) given.sessionBytes = Argument<uint32_t>(options.Get("sessionBytes"));
  auto packetCipher = MakeSessionCipher(given, &error);
  if (!packetCipher && error.empty()) packetCipher = MakeKnetCipher(given, &error);
  if (!packetCipher) throw Napi::Error::New(options.Env(), error);
  return packetCipher;
}

}  // namespace

int Keys::Decrypt(const uint8_t* in, size_t bytes, uint8_t* out, Reply* reply) {
  int decrypted = sending_ == nullptr ? kForeign : sending_->Decrypt(in, bytes, out, reply);
  for (size_t slot = 0; decrypted == kForeign && slot < kSlots; slot++) {
    PacketCipher* other = slots_[slot].get();
    if (other == nullptr || other == sending_) continue;
    decrypted = other->Decrypt(in, bytes, out, reply);
    if (decrypted > 0) seen_ |= 1u << slot;
  }
  if (decrypted != kForeign || !acceptsClear_) return decrypted;
  std::copy_n(in, bytes, out);
  return static_cast<int>(bytes);
}

void Keys::Set(size_t slot, std::unique_ptr<PacketCipher> cipher) {
  const uint32_t bit = 1u << slot;
  if (slots_[slot].get() == sending_) sending_ = nullptr;
  loaded_ = cipher ? loaded_ | bit : loaded_ & ~bit;
  seen_ &= ~bit;
  slots_[slot] = std::move(cipher);
}

uint32_t Keys::TakeRenewals() {
  uint32_t renewals = 0;
  for (const auto& cipher : slots_)
    if (cipher) renewals += cipher->TakeRenewals();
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

  void Set(Napi::Value slot, Napi::Object options) { keys->Set(SlotArgument(slot), MakeCipher(options, options.Get("key"), *keys)); }

  void Forget(Napi::Value slot) { keys->Set(SlotArgument(slot), nullptr); }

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
