#include "verbs_endpoints.h"

#include <algorithm>

namespace chorale {

namespace {

/** Receives the routing header before a message and any overflow beyond a frame, up to the card's largest packet. */
constexpr size_t kScratch = 2 * 4096;

}  // namespace

void VerbsEndpoints::Define(Napi::Object exports) {
  ExportClass(exports, "VerbsEndpoints", {
    Method<&VerbsEndpoints::SetCryptor>("setCryptor"),
    Method<&VerbsEndpoints::Attach>("attach"),
    Method<&VerbsEndpoints::Detach>("detach"),
    Method<&VerbsEndpoints::SetPeers>("setPeers"),
    Method<&VerbsEndpoints::Reach>("reach"),
    Method<&VerbsEndpoints::Start>("start"),
    Method<&VerbsEndpoints::DiscardPending>("discardPending"),
    Method<&VerbsEndpoints::Close>("close"),
    Method<&VerbsEndpoints::SendQueued>("flush"),
  });
  Napi::Array names = Napi::Array::New(exports.Env(), kVerbsCounters);
  for (uint32_t i = 0; i < kVerbsCounters; i++) names.Set(i, i < kCounters ? kCounterNames[i] : kVerbsCounterNames[i - kCounters]);
  exports.Set("verbsCounterNames", names);
}

static const Exports kVerbsEndpointsExports(VerbsEndpoints::Define);

VerbsEndpoints::VerbsEndpoints(const Napi::CallbackInfo& info) : Wrapped(info), Endpoints(info, kMaxReceive, kVerbsCounters) {
  Napi::Env env = info.Env();
  isPosted_.resize(arena_->slots);
  scratch_ = Mapping::Create(kScratch);
  if (!scratch_) throw SystemError(env, ENOMEM, "mmap", "of the receive buffers");
}

VerbsEndpoints::~VerbsEndpoints() { Detach(); }

void VerbsEndpoints::SetCryptor(Napi::Value cryptor) { keys_ = KeysArgument(cryptor); }

/** Creates queues on a device and posts receive frames. Returns the queue pair's number. */
uint32_t VerbsEndpoints::Attach(Napi::Value on, uint32_t qkey) {
  if (isClosed_ || queues_) throw Napi::Error::New(Env(), "Queues are already attached, or the endpoints are closed.");
  std::shared_ptr<VerbsDevice> device = DeviceArgument(on);
  VerbsError error;
  key_ = device->KeyOf(arena_->mapping, &error);
  scratchKey_ = key_ == 0 ? 0 : device->KeyOf(scratch_, &error);
  if (scratchKey_ == 0) throw ErrorOf(Env(), error);
  // The remaining frames are left to the ring.
  const uint32_t receives = std::clamp(arena_->slots / 4, 1u, kReceives);
  queues_ = VerbsQueues::Make(std::move(device), receives, kSends, qkey, &error);
  if (!queues_) throw ErrorOf(Env(), error);
  sent_ = done_ = 0;
  held_.resize(queues_->sends() + kMaxTransmit);
  heldFirst_ = heldCount_ = 0;
  hasFailed_ = wasReported_ = false;
  PostMore();
  if (isStarted_) Watch();
  for (const auto& peer : peers_)
    if (peer) Resolve(peer.get());
  return queues_->number();
}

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

void VerbsEndpoints::Start() {
  if (isStarted_ || isClosed_) throw Napi::Error::New(Env(), "The endpoints are already started or closed.");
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

void VerbsEndpoints::Close() {
  if (isClosed_) return;
  isClosed_ = true;
  Detach();
  onReceive_.Reset();
  if (isStarted_) Unref();
}

}  // namespace chorale
