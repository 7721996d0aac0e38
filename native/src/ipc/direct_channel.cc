#include <sys/epoll.h>

#include <cstring>
#include <map>

#include "../../direct/channel.h"
#include "../loop_handles.h"
#include "../udp/arena.h"
#include "../udp/udp_socket.h"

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

/**
 * Direct messages for JavaScript. One callback delivers a batch of events in shared tables; messages sent during it leave when it
 * returns. core/platform/native-direct.ts describes the interface.
 */
class DirectChannel : public Wrapped<DirectChannel> {
 public:
  static void Define(Napi::Object exports) {
    ExportClass(exports, "DirectChannel", {
      Method<&DirectChannel::Announce>("announce"),
      Method<&DirectChannel::Renew>("renew"),
      Method<&DirectChannel::Joined>("joined"),
      Method<&DirectChannel::Left>("left"),
      Method<&DirectChannel::Announced>("announced"),
      Method<&DirectChannel::UsesRdma>("usesRdma"),
      Method<&DirectChannel::Pause>("pause"),
      Method<&DirectChannel::Close>("close"),
      Method<&DirectChannel::SendAll>("flush"),
    });
  }

  explicit DirectChannel(const Napi::CallbackInfo& info) : Wrapped(info) {
    Napi::Env env = info.Env();
    const auto given = Argument<Napi::Object>(info[0]);
    const auto number = [&](const char* name) { return given.Get(name).ToNumber().DoubleValue(); };
    ChannelOptions options = {};
    options.node = given.Get("nodeId").ToNumber().Uint32Value();
    options.port = static_cast<uint16_t>(number("port"));
    options.cipher = CipherNamed(given.Get("cipher").ToString(), given.Get("secauth").ToString());
    options.failAfter = static_cast<uint64_t>(number("failAfterMs") * kMillisecond);
    options.pollTime = static_cast<uint64_t>(number("lookMicroseconds") * 1000);
    const Napi::Array addresses = given.Get("addresses").As<Napi::Array>();
    for (uint32_t i = 0; i < addresses.Length() && i < kMaxAddresses; i++)
      options.addresses.push_back(AddressArgument(addresses.Get(i), 0));
    std::string error;
    channel_ = Channel::Open(options, &error);
    if (!channel_) throw Napi::Error::New(env, error);
    group_ = std::make_unique<Group>(Group::Member{options.node, given.Get("pid").ToNumber().Uint32Value()});
    onEvents_ = Napi::Persistent(Argument<Napi::Function>(info[1]));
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

 private:
  Napi::Value Announce() {
    const std::vector<uint8_t> bytes = channel_ ? channel_->Announce().Write() : std::vector<uint8_t>();
    return Napi::Buffer<uint8_t>::Copy(Env(), bytes.data(), bytes.size());
  }

  void Renew(Napi::Value cipher, Napi::Value secauth) {
    if (channel_) channel_->Renew(CipherNamed(cipher.ToString(), secauth.ToString()));
  }

  bool Joined(uint32_t node, uint32_t pid) { return group_->Joined({node, pid}); }

  void Left(uint32_t node, uint32_t pid) {
    if (group_->Left({node, pid})) channel_->RemovePeer(node);
  }

  void Announced(uint32_t node, uint32_t pid, Napi::Uint8Array bytes) {
    const auto announcement = Announcement::Read(bytes.Data(), bytes.ByteLength());
    if (!announcement) return;
    group_->Announced({node, pid}, *announcement, [this](uint32_t peer, const Pairing& pairing) { channel_->AddPeer(peer, pairing); });
  }

  bool UsesRdma(uint32_t node) { return channel_ && channel_->UsesCard(node); }

  void Pause(bool isPaused) {
    if (channel_) channel_->Pause(isPaused);
  }

  void Close() {
    handles_.reset();
    channel_.reset();
  }

  /** Delivers pending events. Replies are sent at once, and their responses are awaited here briefly. */
  void Wake() {
    const Napi::HandleScope scope(Env());
    // Held here, because the callback may close and drop the channel.
    [[maybe_unused]] const Napi::Object self = Value();
    for (int batch = 0; batch < kMaxBatches && channel_; batch++) {
      const int count = Collect();
      if (count == 0 && !IsNext()) return;
      if (count == 0) continue;
      // Microtasks run before the callback returns.
      *isAwake_ = 1;
      CallBack(onEvents_, count);
      *isAwake_ = 0;
      SendAll();
    }
    if (channel_) channel_->Remind();
  }

  /**
   * Waits briefly while responses are expected, because an event loop iteration takes longer than a response. Returns true if only this
   * channel has an event.
   */
  bool IsNext() {
    if (!channel_->IsActive()) return false;
    uv_update_time(loop_);
    // The timeout is also 0 when libuv has watchers to add.
    if (uv_backend_timeout(loop_) == 0) return false;
    // The events are level-triggered, so the event loop still sees them.
    epoll_event events[2];
    return epoll_wait(uv_backend_fd(loop_), events, 2, 1) == 1 && events[0].data.fd == channel_->fd();
  }

  int Collect() {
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

  bool Add(Event* event, int place) {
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

  void SendAll() {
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

  void SendOne(uint32_t node, uint64_t tag, const uint8_t* bytes, size_t length) {
    const auto before = waiting_.find(node);
    const bool isBehind = before != waiting_.end() && !before->second.empty();
    const Sent sent = isBehind ? Sent::kFull : channel_->Send(node, tag, bytes, length, true);
    if (sent == Sent::kFull) waiting_[node].push({tag, {bytes, bytes + length}});
    else if (sent != Sent::kOk) channel_->ReportNotSent(node, tag);
  }

  void SendWaiting(uint32_t node) {
    Queue<Waiting>& queue = waiting_[node];
    while (!queue.empty()) {
      const Waiting& next = queue.front();
      const Sent sent = channel_->Send(node, next.tag, next.bytes.data(), next.bytes.size(), true);
      if (sent == Sent::kFull) return;
      if (sent != Sent::kOk) channel_->ReportNotSent(node, next.tag);
      queue.pop();
    }
  }

  void FailWaiting(uint32_t node) {
    const auto found = waiting_.find(node);
    if (found == waiting_.end()) return;
    while (!found->second.empty()) channel_->ReportNotSent(node, found->second.pop().tag);
  }

  /** A message for a node whose send buffer is full. */
  struct Waiting {
    uint64_t tag;
    std::vector<uint8_t> bytes;
  };

  std::unique_ptr<Channel> channel_;
  std::unique_ptr<Group> group_;
  std::unique_ptr<LoopHandles> handles_;
  uv_loop_t* loop_ = nullptr;
  Napi::FunctionReference onEvents_;
  std::map<uint32_t, Queue<Waiting>> waiting_;
  Event event_ = {};
  /** An event that had no room in the last batch. */
  bool isKept_ = false;

  SharedArrays shared_;
  int32_t* events_ = nullptr;
  uint8_t* inbox_ = nullptr;
  size_t inboxUsed_ = 0;
  int32_t* sends_ = nullptr;
  int32_t* isAwake_ = nullptr;
  uint8_t* outbox_ = nullptr;
};

static const Exports kDirectChannelExports(DirectChannel::Define);

}  // namespace chorale
