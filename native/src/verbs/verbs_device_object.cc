#include "verbs_device_object.h"

#include <cerrno>

#include "../binding.h"

namespace chorale {

namespace {

constexpr napi_type_tag kDeviceTag = {0x51d90b7ec2f84a36, 0x8e7f13a5d04cb962};
/** Maximum events read at a time: one fault can raise any number of them. */
constexpr int kMaxEvents = 64;

/** The meaning of an event for users of the device: DEVICE_EVENT of core/platform/native-verbs.ts. */
enum Event { kNone = -1, kPortChanged, kFailed, kGone };

Event MeaningOf(int type) {
  switch (type) {
    case verbs::kPortActivated:
    case verbs::kPortError:
    case verbs::kLidChanged:
    case verbs::kPkeyChanged:
    case verbs::kGidChanged:
      return kPortChanged;
    case verbs::kCompletionQueueError:
    case verbs::kQueuePairFatal:
    case verbs::kQueuePairRequestError:
    case verbs::kQueuePairAccessError:
    case verbs::kSharedQueueError:
      return kFailed;
    case verbs::kDeviceFatal:
      return kGone;
    default:
      return kNone;
  }
}

}  // namespace

Napi::Error ErrorOf(Napi::Env env, const VerbsError& error) {
  Napi::Error thrown = Napi::Error::New(env, error.text);
  thrown.Set("code", Napi::String::New(env, error.code));
  return thrown;
}

void VerbsDeviceObject::Define(Napi::Env env, Napi::Object exports) {
  exports.Set("VerbsDevice", DefineClass(env, "VerbsDevice",
                                         {
                                             InstanceMethod<&VerbsDeviceObject::Port>("port"),
                                             InstanceMethod<&VerbsDeviceObject::Close>("close"),
                                         }));
}

VerbsDeviceObject::VerbsDeviceObject(const Napi::CallbackInfo& info) : Napi::ObjectWrap<VerbsDeviceObject>(info) {
  Napi::Env env = info.Env();
  Address local;
  if (!info[0].IsString() || !ParseAddress(info[0].As<Napi::String>(), 0, &local) || !info[1].IsFunction())
    throw Napi::TypeError::New(env, "VerbsDevice(address, onEvent) takes a numeric address of this machine and a function.");
  VerbsError error;
  device_ = VerbsDevice::Open(local, &error);
  if (!device_) throw ErrorOf(env, error);
  onEvent_ = Napi::Persistent(info[1].As<Napi::Function>());
  handles_ = std::make_unique<LoopHandles>(env, this, [this] { handles_.reset(); });
  handles_->Poll(device_->context()->asyncFd,
               [](uv_poll_t* handle, int, int) { static_cast<VerbsDeviceObject*>(handle->data)->ReadEvents(); });
  handles_->KeepAlive(false);
  Napi::Object self = info.This().As<Napi::Object>();
  self.TypeTag(&kDeviceTag);
  self.Set("name", Napi::String::New(env, device_->name()));
}

std::shared_ptr<VerbsDevice> VerbsDeviceObject::From(Napi::Value value) {
  if (!value.IsObject() || !value.As<Napi::Object>().CheckTypeTag(&kDeviceTag))
    throw Napi::TypeError::New(value.Env(), "A VerbsDevice is required.");
  const auto device = Unwrap(value.As<Napi::Object>())->device_;
  if (!device) throw Napi::Error::New(value.Env(), "The device is closed.");
  return device;
}

Napi::Value VerbsDeviceObject::Port(const Napi::CallbackInfo& info) {
  Napi::Env env = info.Env();
  if (!device_ || !device_->RefreshPort()) return env.Null();
  const VerbsPort& port = device_->port();
  Napi::Object result = Napi::Object::New(env);
  result.Set("isUp", Napi::Boolean::New(env, port.isUp));
  result.Set("isEthernet", Napi::Boolean::New(env, port.linkLayer == verbs::LinkLayer::kEthernet));
  result.Set("mtu", Napi::Number::New(env, port.mtu));
  result.Set("lid", Napi::Number::New(env, port.lid));
  result.Set("gidIndex", Napi::Number::New(env, port.gidIndex));
  result.Set("gid", Napi::Buffer<uint8_t>::Copy(env, port.gid.raw, sizeof(port.gid.raw)));
  return result;
}

void VerbsDeviceObject::Close(const Napi::CallbackInfo&) {
  handles_.reset();
  device_.reset();
  onEvent_.Reset();
}

void VerbsDeviceObject::ReadEvents() {
  bool occurred[kGone + 1] = {};
  for (int i = 0; i < kMaxEvents; i++) {
    verbs::AsyncEvent event = {};
    if (device_->library().getAsyncEvent(device_->context(), &event) != 0) {
      occurred[kGone] |= errno != EAGAIN && errno != EINTR;
      break;
    }
    const Event meaning = MeaningOf(event.type);
    device_->library().acknowledgeAsyncEvent(&event);
    if (meaning != kNone) occurred[meaning] = true;
  }
  Napi::HandleScope scope(Env());
  // Held here, because the callback may close the device.
  Napi::Object self = Value();
  for (int event = kGone; event >= 0 && handles_; event--)
    if (occurred[event]) CallBack(Env(), self, onEvent_, event);
}

}  // namespace chorale
