#include "sealer.h"

#include <algorithm>
#include <string>
#include <vector>

namespace chorale {

namespace {

constexpr napi_type_tag kSealerTag = {0x2b7a90c4e15f4d83, 0xb3d861f7a90c2e45};
constexpr size_t kPacketMost = 65536;

size_t PlaceArgument(Napi::Value value) {
  const uint32_t place = value.IsNumber() ? value.As<Napi::Number>().Uint32Value() : UINT32_MAX;
  if (place >= Keys::kPlaces) throw Napi::RangeError::New(value.Env(), "A key's place is 0 or 1.");
  return place;
}

Napi::Uint8Array BytesArgument(Napi::Value value) {
  if (!value.IsTypedArray() || value.As<Napi::TypedArray>().TypedArrayType() != napi_uint8_array)
    throw Napi::TypeError::New(value.Env(), "A Uint8Array is required.");
  return value.As<Napi::Uint8Array>();
}

}  // namespace

size_t Keys::Seal(const iovec* parts, size_t count, uint8_t* out) {
  return sending_->Seal(parts, count, out);
}

int Keys::Open(const uint8_t* in, size_t bytes, uint8_t* out, Reply* reply) {
  int opened = sending_ == nullptr ? kForeign : sending_->Open(in, bytes, out, reply);
  for (const auto& other : places_) {
    if (opened != kForeign) return opened;
    if (!other || other.get() == sending_) continue;
    opened = other->Open(in, bytes, out, reply);
    othersUseNewest_ = othersUseNewest_ || (opened > 0 && other.get() == newest_);
  }
  if (opened != kForeign || !acceptsClear_) return opened;
  std::copy_n(in, bytes, out);
  return static_cast<int>(bytes);
}

void Keys::Set(size_t place, std::unique_ptr<Sealing> sealing) {
  if (places_[place] && places_[place].get() == sending_) sending_ = nullptr;
  places_[place] = std::move(sealing);
  newest_ = places_[place].get();
  othersUseNewest_ = false;
}

void SealerObject::Define(Napi::Env env, Napi::Object exports) {
  exports.Set("Sealer", DefineClass(env, "Sealer",
                                    {
                                        InstanceMethod<&SealerObject::Set>("set"),
                                        InstanceMethod<&SealerObject::Forget>("forget"),
                                        InstanceMethod<&SealerObject::SendWith>("sendWith"),
                                        InstanceMethod<&SealerObject::AcceptClear>("acceptClear"),
                                        InstanceMethod<&SealerObject::OthersUseNewest>("othersUseNewest"),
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
  const Napi::Uint8Array key = BytesArgument(options.Get("key"));
  std::string error;
  const SealingOptions given = {options.Get("cipher").ToString(), options.Get("hash").ToString(), key.Data(),
                                key.ByteLength()};
  auto sealing = MakeSessionSealing(given, &error);
  if (!sealing && error.empty()) sealing = MakeKnetSealing(given, &error);
  if (!sealing) throw Napi::Error::New(info.Env(), error);
  keys_->Set(place, std::move(sealing));
}

void SealerObject::Forget(const Napi::CallbackInfo& info) { keys_->Set(PlaceArgument(info[0]), nullptr); }

void SealerObject::SendWith(const Napi::CallbackInfo& info) {
  keys_->SendWith(info[0].IsNull() ? Keys::kPlaces : PlaceArgument(info[0]));
}

void SealerObject::AcceptClear(const Napi::CallbackInfo& info) { keys_->AcceptClear(info[0].ToBoolean()); }

Napi::Value SealerObject::OthersUseNewest(const Napi::CallbackInfo& info) {
  return Napi::Boolean::New(info.Env(), keys_->othersUseNewest());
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
