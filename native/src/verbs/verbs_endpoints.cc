#include "verbs_endpoints.h"

#include <algorithm>

#include "../binding.h"
#include "verbs_device_object.h"

namespace chorale {

namespace {

/** Receives the routing header before a message and any overflow beyond a frame, up to the card's largest packet. */
constexpr size_t kScratch = 2 * 4096;

}  // namespace

void VerbsEndpoints::Define(Napi::Env env, Napi::Object exports) {
  exports.Set("VerbsEndpoints",
              DefineClass(env, "VerbsEndpoints",
                          {
                              InstanceMethod<&VerbsEndpoints::SetCryptor>("setCryptor"),
                              InstanceMethod<&VerbsEndpoints::Attach>("attach"),
                              InstanceMethod<&VerbsEndpoints::DetachFromScript>("detach"),
                              InstanceMethod<&VerbsEndpoints::SetPeers>("setPeers"),
                              InstanceMethod<&VerbsEndpoints::Reach>("reach"),
                              InstanceMethod<&VerbsEndpoints::Start>("start"),
                              InstanceMethod<&VerbsEndpoints::DiscardPending>("discardPending"),
                              InstanceMethod<&VerbsEndpoints::Close>("close"),
                              CountMethod<VerbsEndpoints, &VerbsEndpoints::SendQueued>("flush"),
                          }));
  Napi::Array names = Napi::Array::New(env, kVerbsCounters);
  for (uint32_t i = 0; i < kVerbsCounters; i++)
    names.Set(i, Napi::String::New(env, i < kCounters ? kCounterNames[i] : kVerbsCounterNames[i - kCounters]));
  exports.Set("verbsCounterNames", names);
}

VerbsEndpoints::VerbsEndpoints(const Napi::CallbackInfo& info) : Napi::ObjectWrap<VerbsEndpoints>(info) {
  Napi::Env env = info.Env();
  if (info.Length() != 2 || !info[1].IsFunction())
    throw Napi::TypeError::New(env, "VerbsEndpoints(arena, onReceive) takes an Arena and a function.");
  if (napi_get_uv_event_loop(env, &loop_) != napi_ok) throw Napi::Error::New(env, "There is no event loop.");
  arena_ = ArenaObject::From(info[0]);
  isPosted_.resize(arena_->slots);
  scratch_ = Mapping::Create(kScratch);
  if (!scratch_) throw SystemError(env, ENOMEM, "mmap", "of the receive buffers");
  Napi::Object self = info.This().As<Napi::Object>();
  frames_ = shared_.Add<int32_t>(self, "frames", kMaxReceive);
  lengths_ = shared_.Add<int32_t>(self, "lengths", kMaxReceive);
  transmit_ = shared_.Add<int32_t>(self, "transmit", kMaxTransmit * kTransmitFields);
  expecting_ = shared_.Add<int32_t>(self, "expecting", 1);
  counters_ = shared_.Add<double>(self, "counters", kVerbsCounters);
  onReceive_ = Napi::Persistent(info[1].As<Napi::Function>());
}

VerbsEndpoints::~VerbsEndpoints() { Detach(); }

void VerbsEndpoints::SetCryptor(const Napi::CallbackInfo& info) { keys_ = CryptorObject::From(info[0]); }

/** Creates queues on a device and posts receive frames. Returns the queue pair's number. */
Napi::Value VerbsEndpoints::Attach(const Napi::CallbackInfo& info) {
  Napi::Env env = info.Env();
  if (isClosed_ || queues_) throw Napi::Error::New(env, "Queues are already attached, or the endpoints are closed.");
  std::shared_ptr<VerbsDevice> device = VerbsDeviceObject::From(info[0]);
  VerbsError error;
  key_ = device->KeyOf(arena_->mapping, &error);
  scratchKey_ = key_ == 0 ? 0 : device->KeyOf(scratch_, &error);
  if (scratchKey_ == 0) throw ErrorOf(env, error);
  // The remaining frames are left to the ring.
  const uint32_t receives = std::clamp(arena_->slots / 4, 1u, kReceives);
  queues_ = VerbsQueues::Make(std::move(device), receives, kSends, info[1].ToNumber().Uint32Value(), &error);
  if (!queues_) throw ErrorOf(env, error);
  sent_ = done_ = 0;
  held_.resize(queues_->sends() + kMaxTransmit);
  heldFirst_ = heldCount_ = 0;
  hasFailed_ = wasReported_ = false;
  PostMore();
  if (isStarted_) Watch();
  for (const auto& peer : peers_)
    if (peer) Resolve(peer.get());
  return Napi::Number::New(env, queues_->number());
}

void VerbsEndpoints::DetachFromScript(const Napi::CallbackInfo&) { Detach(); }

/** Destroying the queue pair takes all frames back from the card. */
void VerbsEndpoints::Detach() {
  if (!queues_) return;
  handles_.reset();
  const std::shared_ptr<VerbsDevice> device = queues_->sharedDevice();
  for (auto& peer : peers_)
    if (peer) DropFragments(peer.get());
  queues_.reset();
  ForgetAddresses(*device);
  for (uint32_t frame = 0; posted_ > 0 && frame < arena_->slots; frame++) {
    if (!isPosted_[frame]) continue;
    isPosted_[frame] = 0;
    posted_--;
    arena_->Release(static_cast<int32_t>(frame));
  }
  taken_ = againCount_ = 0;
  hasFailed_ = false;
  for (; heldCount_ > 0; heldCount_--) {
    arena_->Drop(held_[heldFirst_].frame);
    heldFirst_ = (heldFirst_ + 1) % held_.size();
  }
}

void VerbsEndpoints::Start(const Napi::CallbackInfo& info) {
  Napi::Env env = info.Env();
  if (isStarted_ || isClosed_) throw Napi::Error::New(env, "The endpoints are already started or closed.");
  isStarted_ = true;
  // Prevents garbage collection while receiving.
  Ref();
  if (queues_) Watch();
}

void VerbsEndpoints::Watch() {
  handles_ = std::make_unique<LoopHandles>(Env(), this, [this] { handles_.reset(); });
  idle_ = handles_->Add(uv_idle_init);
  handles_->Poll(queues_->fd(), [](uv_poll_t* handle, int, int) { static_cast<VerbsEndpoints*>(handle->data)->OnEvent(); });
  uv_prepare_start(handles_->Add(uv_prepare_init),
                   [](uv_prepare_t* handle) { static_cast<VerbsEndpoints*>(handle->data)->BeforeLoopWaits(); });
  // Completions that have already arrived raise no event.
  ScheduleEvent();
}

/** Calls OnEvent in the next loop iteration, which then does not block. */
void VerbsEndpoints::ScheduleEvent() {
  uv_idle_start(idle_, [](uv_idle_t* handle) {
    uv_idle_stop(handle);
    static_cast<VerbsEndpoints*>(handle->data)->OnEvent();
  });
}

void VerbsEndpoints::Close(const Napi::CallbackInfo&) {
  if (isClosed_) return;
  isClosed_ = true;
  Detach();
  onReceive_.Reset();
  if (isStarted_) Unref();
}

}  // namespace chorale
