#include "keys.h"

#include <time.h>

#include <algorithm>
#include <cstdlib>
#include <string>
#include <vector>

#include "../binding.h"

namespace chorale {

namespace {

constexpr napi_type_tag kKeysTag = {0x2b7a90c4e15f4d83, 0xb3d861f7a90c2e45};
constexpr size_t kMaxPacket = 65536;

size_t SlotArgument(Napi::Value value) {
  const uint32_t slot = value.IsNumber() ? value.As<Napi::Number>().Uint32Value() : UINT32_MAX;
  if (slot >= Keys::kSlots) throw Napi::RangeError::New(value.Env(), "A key slot must be 0 to 7.");
  return slot;
}

std::unique_ptr<PacketCipher> MakeCipher(Napi::Object options, Napi::Value secret, const Keys& keys) {
  const Napi::Uint8Array key = BytesArgument(secret);
  std::string error;
  const CipherOptions given = {options.Get("cipher").ToString(), options.Get("hash").ToString(), key.Data(),
                                key.ByteLength(), keys.saltSupport()};
  auto packetCipher = MakeSessionCipher(given, &error);
  if (!packetCipher && error.empty()) packetCipher = MakeKnetCipher(given, &error);
  if (!packetCipher) throw Napi::Error::New(options.Env(), error);
  return packetCipher;
}

}  // namespace

size_t Keys::Encrypt(const iovec* parts, size_t count, uint8_t* out) {
  RenewAfterGap();
  return sending_->standard->Encrypt(parts, count, out);
}

void Keys::EncryptBatch(Packet* packets, size_t count, bool legacy) {
  RenewAfterGap();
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
  // Replies are encrypted too.
  RenewAfterGap();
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

/** A machine that resumes from a snapshot has its old counters. The wall clock is the one that hypervisors correct on resume. */
void Keys::RenewAfterGap() {
  if (maxGapMs_ == 0) return;
  timespec time;
  clock_gettime(CLOCK_REALTIME_COARSE, &time);
  const int64_t now = int64_t{time.tv_sec} * 1000 + time.tv_nsec / 1'000'000;
  const int64_t last = std::exchange(lastPacketMs_, now);
  if (last == 0 || std::abs(now - last) <= maxGapMs_) return;
  for (Slot& slot : slots_)
    if (slot.standard) slot.standard->Renew();
}

uint32_t Keys::TakeRenewals() {
  uint32_t renewals = 0;
  for (Slot& slot : slots_)
    if (slot.standard) renewals += slot.standard->TakeRenewals();
  return renewals;
}

void CryptorObject::Define(Napi::Env env, Napi::Object exports) {
  exports.Set("Cryptor", DefineClass(env, "Cryptor",
                                    {
                                        InstanceMethod<&CryptorObject::Set>("set"),
                                        InstanceMethod<&CryptorObject::Forget>("forget"),
                                        InstanceMethod<&CryptorObject::SendWith>("sendWith"),
                                        InstanceMethod<&CryptorObject::AcceptClear>("acceptClear"),
                                        InstanceMethod<&CryptorObject::TakeSeen>("takeSeen"),
                                        InstanceMethod<&CryptorObject::SetMaxGap>("setMaxGap"),
                                        InstanceMethod<&CryptorObject::TakeRenewals>("takeRenewals"),
                                        InstanceMethod<&CryptorObject::Encrypt>("encrypt"),
                                        InstanceMethod<&CryptorObject::Decrypt>("decrypt"),
                                    }));
}

CryptorObject::CryptorObject(const Napi::CallbackInfo& info) : Napi::ObjectWrap<CryptorObject>(info) {
  napi_type_tag_object(info.Env(), info.This(), &kKeysTag);
}

std::shared_ptr<Keys> CryptorObject::From(Napi::Value value) {
  bool isKeys = false;
  if (value.IsObject()) napi_check_object_type_tag(value.Env(), value, &kKeysTag, &isKeys);
  if (!isKeys) throw Napi::TypeError::New(value.Env(), "A Cryptor is required.");
  return Unwrap(value.As<Napi::Object>())->keys_;
}

void CryptorObject::Set(const Napi::CallbackInfo& info) {
  const size_t slot = SlotArgument(info[0]);
  if (!info[1].IsObject()) throw Napi::TypeError::New(info.Env(), "set(slot, { cipher, hash, key }) takes an object.");
  const auto options = info[1].As<Napi::Object>();
  const Napi::Value legacyKey = options.Get("legacyKey");
  auto standard = MakeCipher(options, options.Get("key"), *keys_);
  keys_->Set(slot, std::move(standard), legacyKey.IsUndefined() ? nullptr : MakeCipher(options, legacyKey, *keys_));
}

void CryptorObject::Forget(const Napi::CallbackInfo& info) { keys_->Set(SlotArgument(info[0]), nullptr, nullptr); }

void CryptorObject::SendWith(const Napi::CallbackInfo& info) {
  keys_->SendWith(info[0].IsNull() ? Keys::kSlots : SlotArgument(info[0]));
}

void CryptorObject::AcceptClear(const Napi::CallbackInfo& info) { keys_->AcceptClear(info[0].ToBoolean()); }

Napi::Value CryptorObject::TakeSeen(const Napi::CallbackInfo& info) { return Napi::Number::New(info.Env(), keys_->TakeSeen()); }

void CryptorObject::SetMaxGap(const Napi::CallbackInfo& info) { keys_->SetMaxGap(info[0].ToNumber().Int64Value()); }

Napi::Value CryptorObject::TakeRenewals(const Napi::CallbackInfo& info) {
  return Napi::Number::New(info.Env(), keys_->TakeRenewals());
}

Napi::Value CryptorObject::Encrypt(const Napi::CallbackInfo& info) {
  const Napi::Uint8Array packet = BytesArgument(info[0]);
  if (keys_->Overhead() == 0) throw Napi::Error::New(info.Env(), "No key is in use.");
  std::vector<uint8_t> ciphertext(packet.ByteLength() + keys_->Overhead());
  const iovec part = {const_cast<uint8_t*>(packet.Data()), packet.ByteLength()};
  const size_t bytes = keys_->Encrypt(&part, 1, ciphertext.data());
  return Napi::Buffer<uint8_t>::Copy(info.Env(), ciphertext.data(), bytes);
}

Napi::Value CryptorObject::Decrypt(const Napi::CallbackInfo& info) {
  const Napi::Uint8Array ciphertext = BytesArgument(info[0]);
  if (ciphertext.ByteLength() > kMaxPacket) return info.Env().Null();
  std::vector<uint8_t> packet(ciphertext.ByteLength() + 1);
  Reply reply;
  const int bytes = keys_->Decrypt(ciphertext.Data(), ciphertext.ByteLength(), packet.data(), &reply);
  if (reply.bytes > 0 && info[1].IsFunction())
    info[1].As<Napi::Function>().Call({Napi::Buffer<uint8_t>::Copy(info.Env(), reply.data, reply.bytes)});
  if (bytes < 0) return info.Env().Null();
  return Napi::Buffer<uint8_t>::Copy(info.Env(), packet.data(), static_cast<size_t>(bytes));
}

}  // namespace chorale
