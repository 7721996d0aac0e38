#include "sealer.h"

#include <time.h>

#include <algorithm>
#include <cstdlib>
#include <string>
#include <vector>

namespace chorale {

namespace {

constexpr napi_type_tag kSealerTag = {0x2b7a90c4e15f4d83, 0xb3d861f7a90c2e45};
constexpr size_t kPacketMost = 65536;

size_t PlaceArgument(Napi::Value value) {
  const uint32_t place = value.IsNumber() ? value.As<Napi::Number>().Uint32Value() : UINT32_MAX;
  if (place >= Keys::kPlaces) throw Napi::RangeError::New(value.Env(), "A key's place is 0 to 7.");
  return place;
}

Napi::Uint8Array BytesArgument(Napi::Value value) {
  if (!value.IsTypedArray() || value.As<Napi::TypedArray>().TypedArrayType() != napi_uint8_array)
    throw Napi::TypeError::New(value.Env(), "A Uint8Array is required.");
  return value.As<Napi::Uint8Array>();
}

std::unique_ptr<Sealing> MakeSealing(Napi::Object options, Napi::Value secret, const Keys& keys) {
  const Napi::Uint8Array key = BytesArgument(secret);
  std::string error;
  const SealingOptions given = {options.Get("cipher").ToString(), options.Get("hash").ToString(), key.Data(),
                                key.ByteLength(), keys.saltSupport()};
  auto sealing = MakeSessionSealing(given, &error);
  if (!sealing && error.empty()) sealing = MakeKnetSealing(given, &error);
  if (!sealing) throw Napi::Error::New(options.Env(), error);
  return sealing;
}

}  // namespace

size_t Keys::Seal(const iovec* parts, size_t count, uint8_t* out, bool legacy) {
  RenewAfterGap();
  return (legacy ? sending_->legacy : sending_->standard)->Seal(parts, count, out);
}

int Keys::Place::Open(const uint8_t* in, size_t bytes, uint8_t* out, Reply* reply, KeyForm* form) {
  int opened = standard->Open(in, bytes, out, reply);
  if (!legacy) return opened;
  const bool isStandard = opened != kForeign;
  if (!isStandard) opened = legacy->Open(in, bytes, out, reply);
  if (opened > 0 && form != nullptr) *form = isStandard ? KeyForm::kStandard : KeyForm::kLegacy;
  return opened;
}

int Keys::Open(const uint8_t* in, size_t bytes, uint8_t* out, Reply* reply, KeyForm* form) {
  // Replies are encrypted too.
  RenewAfterGap();
  int opened = sending_ == nullptr ? kForeign : sending_->Open(in, bytes, out, reply, form);
  for (size_t place = 0; opened == kForeign && place < kPlaces; place++) {
    Place& other = places_[place];
    if (!other.standard || &other == sending_) continue;
    opened = other.Open(in, bytes, out, reply, form);
    if (opened > 0) seen_ |= 1u << place;
  }
  if (opened != kForeign || !acceptsClear_) return opened;
  std::copy_n(in, bytes, out);
  return static_cast<int>(bytes);
}

void Keys::Set(size_t place, std::unique_ptr<Sealing> standard, std::unique_ptr<Sealing> legacy) {
  const uint32_t bit = 1u << place;
  if (&places_[place] == sending_) sending_ = nullptr;
  loaded_ = standard ? loaded_ | bit : loaded_ & ~bit;
  seen_ &= ~bit;
  places_[place] = {std::move(standard), std::move(legacy)};
}

/** A machine that resumes from a snapshot has its old counters. The wall clock is the one that hypervisors correct on resume. */
void Keys::RenewAfterGap() {
  if (maxGapMs_ == 0) return;
  timespec time;
  clock_gettime(CLOCK_REALTIME_COARSE, &time);
  const int64_t now = int64_t{time.tv_sec} * 1000 + time.tv_nsec / 1'000'000;
  const int64_t last = std::exchange(lastPacketMs_, now);
  if (last == 0 || std::abs(now - last) <= maxGapMs_) return;
  for (Place& place : places_)
    if (place.standard) place.standard->Renew();
}

uint32_t Keys::TakeRenewals() {
  uint32_t renewals = 0;
  for (Place& place : places_)
    if (place.standard) renewals += place.standard->TakeRenewals();
  return renewals;
}

void SealerObject::Define(Napi::Env env, Napi::Object exports) {
  exports.Set("Sealer", DefineClass(env, "Sealer",
                                    {
                                        InstanceMethod<&SealerObject::Set>("set"),
                                        InstanceMethod<&SealerObject::Forget>("forget"),
                                        InstanceMethod<&SealerObject::SendWith>("sendWith"),
                                        InstanceMethod<&SealerObject::AcceptClear>("acceptClear"),
                                        InstanceMethod<&SealerObject::TakeSeen>("takeSeen"),
                                        InstanceMethod<&SealerObject::SetMaxGap>("setMaxGap"),
                                        InstanceMethod<&SealerObject::TakeRenewals>("takeRenewals"),
                                        InstanceMethod<&SealerObject::Seal>("seal"),
                                        InstanceMethod<&SealerObject::Open>("open"),
                                    }));
}

SealerObject::SealerObject(const Napi::CallbackInfo& info) : Napi::ObjectWrap<SealerObject>(info) {
  napi_type_tag_object(info.Env(), info.This(), &kSealerTag);
}

std::shared_ptr<Keys> SealerObject::From(Napi::Value value) {
  bool isSealer = false;
  if (value.IsObject()) napi_check_object_type_tag(value.Env(), value, &kSealerTag, &isSealer);
  if (!isSealer) throw Napi::TypeError::New(value.Env(), "A Sealer is required.");
  return Unwrap(value.As<Napi::Object>())->keys_;
}

void SealerObject::Set(const Napi::CallbackInfo& info) {
  const size_t place = PlaceArgument(info[0]);
  if (!info[1].IsObject()) throw Napi::TypeError::New(info.Env(), "set(place, { cipher, hash, key }) takes an object.");
  const auto options = info[1].As<Napi::Object>();
  const Napi::Value legacyKey = options.Get("legacyKey");
  auto standard = MakeSealing(options, options.Get("key"), *keys_);
  keys_->Set(place, std::move(standard), legacyKey.IsUndefined() ? nullptr : MakeSealing(options, legacyKey, *keys_));
}

void SealerObject::Forget(const Napi::CallbackInfo& info) { keys_->Set(PlaceArgument(info[0]), nullptr, nullptr); }

void SealerObject::SendWith(const Napi::CallbackInfo& info) {
  keys_->SendWith(info[0].IsNull() ? Keys::kPlaces : PlaceArgument(info[0]));
}

void SealerObject::AcceptClear(const Napi::CallbackInfo& info) { keys_->AcceptClear(info[0].ToBoolean()); }

Napi::Value SealerObject::TakeSeen(const Napi::CallbackInfo& info) { return Napi::Number::New(info.Env(), keys_->TakeSeen()); }

void SealerObject::SetMaxGap(const Napi::CallbackInfo& info) { keys_->SetMaxGap(info[0].ToNumber().Int64Value()); }

Napi::Value SealerObject::TakeRenewals(const Napi::CallbackInfo& info) {
  return Napi::Number::New(info.Env(), keys_->TakeRenewals());
}

Napi::Value SealerObject::Seal(const Napi::CallbackInfo& info) {
  const Napi::Uint8Array packet = BytesArgument(info[0]);
  if (keys_->Overhead() == 0) throw Napi::Error::New(info.Env(), "No key is in use.");
  std::vector<uint8_t> sealed(packet.ByteLength() + keys_->Overhead());
  const iovec part = {const_cast<uint8_t*>(packet.Data()), packet.ByteLength()};
  const size_t bytes = keys_->Seal(&part, 1, sealed.data());
  return Napi::Buffer<uint8_t>::Copy(info.Env(), sealed.data(), bytes);
}

Napi::Value SealerObject::Open(const Napi::CallbackInfo& info) {
  const Napi::Uint8Array sealed = BytesArgument(info[0]);
  if (sealed.ByteLength() > kPacketMost) return info.Env().Null();
  std::vector<uint8_t> packet(sealed.ByteLength() + 1);
  Reply reply;
  const int bytes = keys_->Open(sealed.Data(), sealed.ByteLength(), packet.data(), &reply);
  if (reply.bytes > 0 && info[1].IsFunction())
    info[1].As<Napi::Function>().Call({Napi::Buffer<uint8_t>::Copy(info.Env(), reply.data, reply.bytes)});
  if (bytes < 0) return info.Env().Null();
  return Napi::Buffer<uint8_t>::Copy(info.Env(), packet.data(), static_cast<size_t>(bytes));
}

}  // namespace chorale
