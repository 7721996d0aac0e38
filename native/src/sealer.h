#pragma once

#include <napi.h>

#include <array>
#include <memory>

#include "sealing.h"

namespace chorale {

/**
 * The keys of a node. There are two places: while keys change, packets are sealed with one and opened with either. Shared by all that
 * sends and receives.
 */
class Keys {
 public:
  static constexpr size_t kPlaces = 2;

  /** Whether packets are as they are on the wire: nothing is sealed, and nothing needs to be opened. */
  bool none() const { return sending_ == nullptr && !places_[0] && !places_[1]; }
  size_t Overhead() const { return sending_ == nullptr ? 0 : sending_->Overhead(); }
  size_t Seal(const iovec* parts, size_t count, uint8_t* out);
  /** The packet's length, or an Opening. */
  int Open(const uint8_t* in, size_t bytes, uint8_t* out, Reply* reply);

  void Set(size_t place, std::unique_ptr<Sealing> sealing);
  /** `place`: kPlaces for none. */
  void SendWith(size_t place) { sending_ = place < kPlaces ? places_[place].get() : nullptr; }
  void AcceptClear(bool accept) { acceptsClear_ = accept; }
  /** Whether the key that was set last has opened a packet while another one was sent with. */
  bool othersUseNewest() const { return othersUseNewest_; }

 private:
  std::array<std::unique_ptr<Sealing>, kPlaces> places_;
  Sealing* sending_ = nullptr;
  const Sealing* newest_ = nullptr;
  bool othersUseNewest_ = false;
  bool acceptsClear_ = true;
};

/** The JavaScript side of keys: NativeSealer in core/platform/native.ts. */
class SealerObject : public Napi::ObjectWrap<SealerObject> {
 public:
  static void Define(Napi::Env env, Napi::Object exports);
  explicit SealerObject(const Napi::CallbackInfo& info);
  /** The keys behind a JavaScript value; throws a TypeError if there are none. */
  static std::shared_ptr<Keys> From(Napi::Value value);

 private:
  void Set(const Napi::CallbackInfo& info);
  void Forget(const Napi::CallbackInfo& info);
  void SendWith(const Napi::CallbackInfo& info);
  void AcceptClear(const Napi::CallbackInfo& info);
  Napi::Value OthersUseNewest(const Napi::CallbackInfo& info);
  Napi::Value Seal(const Napi::CallbackInfo& info);
  Napi::Value Open(const Napi::CallbackInfo& info);

  std::shared_ptr<Keys> keys_ = std::make_shared<Keys>();
};

}  // namespace chorale
