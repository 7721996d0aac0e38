#include "direct_channel.h"

#include <sys/epoll.h>

#include <cstring>
#include <string>

#include "../binding.h"

namespace chorale {

using namespace direct;

namespace {

constexpr int kMaxEvents = 256;
/** Kind, node, tag, offset in the inbox, length. */
constexpr int kEventFields = 5;
constexpr size_t kInboxBytes = 1 << 20;
constexpr int kMaxSends = 256;
/** Node, tag, offset in the outbox, length. Entry 0 is the count. */
constexpr int kSendFields = 4;
constexpr size_t kOutboxBytes = 1 << 20;
/** Batches delivered before yielding to the event loop. */
constexpr int kMaxBatches = 64;

}  // namespace

void DirectChannel::Define(Napi::Env env, Napi::Object exports) {
  const napi_property_descriptor flush = {"flush", nullptr, Flush, nullptr, nullptr, nullptr, napi_default, nullptr};
  exports.Set("DirectChannel", DefineClass(env, "DirectChannel",
                                           {
                                               InstanceMethod<&DirectChannel::Announce>("announce"),
                                               InstanceMethod<&DirectChannel::Joined>("joined"),
                                               InstanceMethod<&DirectChannel::Left>("left"),
                                               InstanceMethod<&DirectChannel::Announced>("announced"),
                                               InstanceMethod<&DirectChannel::UsesRdma>("usesRdma"),
                                               InstanceMethod<&DirectChannel::Pause>("pause"),
                                               InstanceMethod<&DirectChannel::Close>("close"),
                                               PropertyDescriptor(flush),
                                           }));
}

DirectChannel::DirectChannel(const Napi::CallbackInfo& info) : Napi::ObjectWrap<DirectChannel>(info) {
  Napi::Env env = info.Env();
  if (!info[0].IsObject() || !info[1].IsFunction())
    throw Napi::TypeError::New(env, "DirectChannel(options, onEvents) takes an object and a function.");
  const Napi::Object given = info[0].As<Napi::Object>();
  const auto number = [&](const char* name) { return given.Get(name).ToNumber().DoubleValue(); };
  ChannelOptions options = {};
  options.node = given.Get("nodeId").ToNumber().Uint32Value();
  options.port = static_cast<uint16_t>(number("port"));
  options.cipher = CipherNamed(given.Get("cipher").ToString(), given.Get("secauth").ToString());
  options.failAfter = static_cast<uint64_t>(number("failAfterMs") * kMillisecond);
  options.pollTime = static_cast<uint64_t>(number("lookMicroseconds") * 1000);
  const Napi::Array addresses = given.Get("addresses").As<Napi::Array>();
  for (uint32_t i = 0; i < addresses.Length() && i < kMaxAddresses; i++) {
    Address address;
    const std::string text = addresses.Get(i).ToString();
    if (!ParseAddress(text, 0, &address)) throw Napi::TypeError::New(env, "'" + text + "' is not a numeric address.");
    options.addresses.push_back(address);
  }
  std::string error;
  channel_ = Channel::Open(options, &error);
  if (!channel_) throw Napi::Error::New(env, error);
  group_ = std::make_unique<Group>(Member{options.node, given.Get("pid").ToNumber().Uint32Value()});
  onEvents_ = Napi::Persistent(info[1].As<Napi::Function>());
  Napi::Object self = info.This().As<Napi::Object>();
  events_ = shared_.Add<int32_t>(self, "events", kMaxEvents * kEventFields);
  sends_ = shared_.Add<int32_t>(self, "sends", 2 + kMaxSends * kSendFields);
  inbox_ = shared_.Add<uint8_t>(self, "inbox", kInboxBytes);
  outbox_ = shared_.Add<uint8_t>(self, "outbox", kOutboxBytes);
  isAwake_ = sends_ + 1 + kMaxSends * kSendFields;
  handles_ = std::make_unique<LoopHandles>(env, this, [this] { handles_.reset(); });
  loop_ = handles_->loop();
  handles_->Poll(channel_->fd(), [](uv_poll_t* handle, int, int) { static_cast<DirectChannel*>(handle->data)->Wake(); });
}

Napi::Value DirectChannel::Announce(const Napi::CallbackInfo& info) {
  const std::vector<uint8_t> bytes = channel_->Announce().Write();
  return Napi::Buffer<uint8_t>::Copy(info.Env(), bytes.data(), bytes.size());
}

Napi::Value DirectChannel::Joined(const Napi::CallbackInfo& info) {
  return Napi::Boolean::New(info.Env(), group_->Joined({info[0].ToNumber().Uint32Value(), info[1].ToNumber().Uint32Value()}));
}

void DirectChannel::Left(const Napi::CallbackInfo& info) {
  const uint32_t node = info[0].ToNumber().Uint32Value();
  if (group_->Left({node, info[1].ToNumber().Uint32Value()})) channel_->RemovePeer(node);
}

void DirectChannel::Announced(const Napi::CallbackInfo& info) {
  if (!info[2].IsTypedArray()) throw Napi::TypeError::New(info.Env(), "announced(nodeId, pid, bytes) takes a Uint8Array.");
  const auto bytes = info[2].As<Napi::Uint8Array>();
  const auto announcement = Announcement::Read(bytes.Data(), bytes.ByteLength());
  if (!announcement) return;
  group_->Announced({info[0].ToNumber().Uint32Value(), info[1].ToNumber().Uint32Value()}, *announcement,
                    [this](uint32_t node, const Pairing& pairing) { channel_->AddPeer(node, pairing); });
}

Napi::Value DirectChannel::UsesRdma(const Napi::CallbackInfo& info) {
  return Napi::Boolean::New(info.Env(), channel_ && channel_->UsesCard(info[0].ToNumber().Uint32Value()));
}

void DirectChannel::Pause(const Napi::CallbackInfo& info) {
  if (channel_) channel_->Pause(info[0].ToBoolean());
}

void DirectChannel::Close(const Napi::CallbackInfo&) {
  handles_.reset();
  channel_.reset();
}

napi_value DirectChannel::Flush(napi_env env, napi_callback_info info) {
  napi_value self = nullptr;
  void* wrapped = nullptr;
  napi_get_cb_info(env, info, nullptr, nullptr, &self, nullptr);
  if (napi_unwrap(env, self, &wrapped) == napi_ok) static_cast<DirectChannel*>(wrapped)->SendAll();
  return nullptr;
}

/** Delivers pending events. Replies are sent at once, and their responses are awaited here briefly. */
void DirectChannel::Wake() {
  Napi::Env env = Env();
  Napi::HandleScope scope(env);
  for (int batch = 0; batch < kMaxBatches && channel_; batch++) {
    const int count = Collect();
    if (count == 0 && !IsNext()) return;
    if (count == 0) continue;
    Napi::HandleScope each(env);
    // Microtasks run before the callback returns.
    *isAwake_ = 1;
    CallBack(env, Value(), onEvents_, count);
    *isAwake_ = 0;
    SendAll();
  }
  if (channel_) channel_->Remind();
}

/**
 * Waits briefly while responses are expected, because an event loop iteration takes longer than a response. Returns true if only this
 * channel has an event.
 */
bool DirectChannel::IsNext() {
  if (!channel_->IsActive()) return false;
  uv_update_time(loop_);
  // The timeout is also 0 when libuv has watchers to add.
  if (uv_backend_timeout(loop_) == 0) return false;
  // The events are level-triggered, so the event loop still sees them.
  epoll_event events[2];
  return epoll_wait(uv_backend_fd(loop_), events, 2, 1) == 1 && events[0].data.fd == channel_->fd();
}

int DirectChannel::Collect() {
  int count = 0;
  inboxUsed_ = 0;
  if (isKept_) isKept_ = !Add(&event_, count++);
  while (count < kMaxEvents && !isKept_ && (count == 0 ? channel_->Next(&event_) : channel_->Take(&event_))) {
    const Event::Kind kind = event_.kind;
    const uint32_t node = event_.node;
    if (kind == Event::kWritable) {
      SendWaiting(node);
      continue;
    }
    if (kind == Event::kNotSent) event_.kind = Event::kFailed;
    isKept_ = !Add(&event_, count);
    if (!isKept_) count++;
    // A failure also fails all later messages of the stream.
    if (kind == Event::kFailed || kind == Event::kLeft) FailWaiting(node);
  }
  return count;
}

bool DirectChannel::Add(Event* event, int place) {
  const size_t length = event->bytes.size();
  if (inboxUsed_ + length > kInboxBytes) return false;
  int32_t* entry = events_ + place * kEventFields;
  entry[0] = static_cast<int32_t>(event->kind);
  entry[1] = static_cast<int32_t>(event->node);
  entry[2] = static_cast<int32_t>(event->tag);
  entry[3] = static_cast<int32_t>(inboxUsed_);
  entry[4] = static_cast<int32_t>(length);
  if (length > 0) std::memcpy(inbox_ + inboxUsed_, event->bytes.data(), length);
  inboxUsed_ += length;
  return true;
}

void DirectChannel::SendAll() {
  const int32_t count = sends_[0];
  sends_[0] = 0;
  if (!channel_ || count <= 0 || count > kMaxSends) return;
  for (int32_t i = 0; i < count; i++) {
    const int32_t* entry = sends_ + 1 + i * kSendFields;
    const size_t offset = static_cast<uint32_t>(entry[2]);
    const size_t length = static_cast<uint32_t>(entry[3]);
    if (offset > kOutboxBytes || length > kOutboxBytes - offset) continue;
    SendOne(static_cast<uint32_t>(entry[0]), static_cast<uint32_t>(entry[1]), outbox_ + offset, length);
  }
  channel_->Flush();
}

void DirectChannel::SendOne(uint32_t node, uint64_t tag, const uint8_t* bytes, size_t length) {
  const auto before = waiting_.find(node);
  const bool isBehind = before != waiting_.end() && !before->second.empty();
  const Sent sent = isBehind ? Sent::kFull : channel_->Send(node, tag, bytes, length, true);
  if (sent == Sent::kFull) waiting_[node].push({tag, {bytes, bytes + length}});
  else if (sent != Sent::kOk) channel_->ReportNotSent(node, tag);
}

void DirectChannel::SendWaiting(uint32_t node) {
  Queue<Waiting>& queue = waiting_[node];
  while (!queue.empty()) {
    const Waiting& next = queue.front();
    const Sent sent = channel_->Send(node, next.tag, next.bytes.data(), next.bytes.size(), true);
    if (sent == Sent::kFull) return;
    if (sent != Sent::kOk) channel_->ReportNotSent(node, next.tag);
    queue.pop();
  }
}

void DirectChannel::FailWaiting(uint32_t node) {
  const auto found = waiting_.find(node);
  if (found == waiting_.end()) return;
  while (!found->second.empty()) channel_->ReportNotSent(node, found->second.pop().tag);
}

}  // namespace chorale
