#include <cerrno>

#include "../udp/udp_socket.h"
#include "verbs_endpoints.h"

namespace chorale {

namespace {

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
  thrown.Set("code", error.code);
  return thrown;
}

/** The JavaScript side of a device: NativeVerbsDevice in core/platform/native-verbs.ts. */
class VerbsDeviceObject : public Wrapped<VerbsDeviceObject> {
 public:
  static void Define(Napi::Object exports) {
    ExportClass(exports, "VerbsDevice", {
      Method<&VerbsDeviceObject::Port>("port"),
      Method<&VerbsDeviceObject::Close>("close"),
    });
  }

  explicit VerbsDeviceObject(const Napi::CallbackInfo& info) : Wrapped(info) {
    Napi::Env env = info.Env();
    VerbsError error;
    device_ = VerbsDevice::Open(AddressArgument(info[0], 0), &error);
    if (!device_) throw ErrorOf(env, error);
    onEvent_ = Napi::Persistent(Argument<Napi::Function>(info[1]));
    handles_ = std::make_unique<LoopHandles>(env, this, [this] { handles_.reset(); });
    handles_->Poll(device_->context()->asyncFd,
                 [](uv_poll_t* handle, int, int) { static_cast<VerbsDeviceObject*>(handle->data)->ReadEvents(); });
    handles_->KeepAlive(false);
    Napi::Object self = info.This().As<Napi::Object>();
    self.Set("name", device_->name());
  }

 private:
  Napi::Value Port() {
    if (!device_ || !device_->RefreshPort()) return Env().Null();
    const VerbsPort& port = device_->port();
    Napi::Object result = Napi::Object::New(Env());
    result.Set("isUp", port.isUp);
    result.Set("isEthernet", port.linkLayer == verbs::LinkLayer::kEthernet);
    result.Set("number", port.number);
    result.Set("partition", port.partition);
    result.Set("membership", port.membership == Membership::kFull ? "full" : port.membership == Membership::kLimited ? "limited" : "none");
    result.Set("pkeyIndex", port.pkeyIndex);
    result.Set("mtu", port.mtu);
    result.Set("lid", port.lid);
    result.Set("gidIndex", port.gidIndex);
    result.Set("gid", Napi::Buffer<uint8_t>::Copy(Env(), port.gid.raw, sizeof(port.gid.raw)));
    return result;
  }

  void Close() {
    handles_.reset();
    device_.reset();
    onEvent_.Reset();
  }

  void ReadEvents() {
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
    [[maybe_unused]] const Napi::Object self = Value();
    for (int event = kGone; event >= 0 && handles_; event--)
      if (occurred[event]) CallBack(onEvent_, event);
  }

  friend std::shared_ptr<VerbsDevice> DeviceArgument(Napi::Value value);

  std::shared_ptr<VerbsDevice> device_;
  std::unique_ptr<LoopHandles> handles_;
  Napi::FunctionReference onEvent_;
};

std::shared_ptr<VerbsDevice> DeviceArgument(Napi::Value value) {
  const auto device = VerbsDeviceObject::Of(value, "A VerbsDevice is required.").device_;
  if (!device) throw Napi::Error::New(value.Env(), "The device is closed.");
  return device;
}

static const Exports kVerbsDeviceExports(VerbsDeviceObject::Define);

}  // namespace chorale
