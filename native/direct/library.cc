/** The C library: a channel that finds its peers through a process group, using Corosync's client libraries. */
#include <corosync/cfg.h>
#include <corosync/cmap.h>
#include <corosync/cpg.h>
#include <poll.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>
#include <new>

#include "../src/daemon_user.h"
#include "channel.h"
#include "chorale-direct.h"

using chorale::Address;
using chorale::OwnedFd;
using namespace chorale::direct;

namespace {

constexpr uint32_t kFailAfter = 800;
constexpr uint32_t kDefaultPoll = 50;
/** Milliseconds. */
constexpr int64_t kMaxJoin = 10000;
constexpr int64_t kMaxLeave = 1000;
constexpr int kMaxSkipped = 64;
constexpr long kTryAgainEvery = 5'000'000;

struct Failure {
  std::string reason;
};

void Check(cs_error_t result, const char* what) {
  if (result == CS_OK) return;
  const char* advice = result == CS_ERR_LIBRARY ? "start the cluster daemon on this host"
                       : result == CS_ERR_ACCESS ? "this user needs a uidgid section in the cluster's configuration"
                       : result == CS_ERR_TRY_AGAIN ? "the node has not joined a ring yet: try again"
                                                    : "see the daemon's log";
  throw Failure{std::string(what) + ": " + cs_strerror(result) + ": " + advice};
}

/** Corosync's libraries connect to whoever has the socket's name. */
void CheckDaemonUser(cpg_handle_t cpg) {
  int fd = -1;
  cpg_fd_get(cpg, &fd);
  uid_t user = peer_user(fd);
  // With "qb_ipc_type: socket" that is a datagram socket.
  if (user == UNKNOWN_USER) user = user_of_cpg();
  if (may_run_daemon(user)) return;
  const std::string uid = std::to_string(user);
  throw Failure{"the node on this host belongs to user " + uid + ": start the host's daemon, or set CHORALE_DAEMON_UID=" + uid};
}

/** In milliseconds. */
int64_t Now() {
  timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return int64_t{1000} * time.tv_sec + time.tv_nsec / 1000000;
}

/** The node's addresses on the ring. */
std::vector<Address> AddressesOf(uint32_t node) {
  corosync_cfg_handle_t cfg;
  corosync_cfg_callbacks_t none = {};
  Check(corosync_cfg_initialize(&cfg, &none), "the cfg service");
  corosync_cfg_node_address_t found[kMaxAddresses];
  int count = 0;
  const cs_error_t result = corosync_cfg_get_node_addrs(cfg, node, kMaxAddresses, &count, found);
  corosync_cfg_finalize(cfg);
  Check(result, "the node's addresses");
  std::vector<Address> addresses(static_cast<size_t>(std::min<int>(count, kMaxAddresses)));
  for (size_t i = 0; i < addresses.size(); i++) {
    std::memcpy(&addresses[i].v6, found[i].address, sizeof(sockaddr_in6));
    addresses[i].length = addresses[i].family() == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
  }
  return addresses;
}

/** The cipher that matches the ring's encryption settings. */
Cipher CipherOfRing(cmap_handle_t cmap) {
  const auto text = [cmap](const char* key) {
    char* value = nullptr;
    const cs_error_t result = cmap_get_string(cmap, key, &value);
    if (result == CS_ERR_NOT_EXIST) return std::string();
    Check(result, key);
    const std::string read = value;
    free(value);
    return read;
  };
  return CipherNamed(text("totem.crypto_cipher"), text("totem.secauth"));
}

}  // namespace

struct chorale_direct {
  chorale_direct(const char* name, const chorale_direct_options& options) {
    cpg_callbacks_t callbacks = {Deliver, Change};
    Check(cpg_initialize(&cpg, &callbacks), "the cpg service");
    try {
      Open(name, options);
    } catch (...) {
      cpg_finalize(cpg);
      if (cmap != 0) cmap_finalize(cmap);
      throw;
    }
  }
  ~chorale_direct() {
    cpg_leave(cpg, &name);
    cpg_finalize(cpg);
    cmap_finalize(cmap);
  }

  void Open(const char* name, const chorale_direct_options& options) {
    CheckDaemonUser(cpg);
    unsigned node = 0;
    Check(cpg_local_get(cpg, &node), "the node's id");
    self = {node, static_cast<uint32_t>(getpid())};
    group.emplace(self);
    cpg_context_set(cpg, this);
    Check(cmap_initialize(&cmap), "the cmap service");
    cmap_track_handle_t track;
    for (const char* key : kRingKeys)
      Check(cmap_track_add(cmap, key, CMAP_TRACK_ADD | CMAP_TRACK_MODIFY | CMAP_TRACK_DELETE, KeyChanged, this, &track), key);
    std::string error;
    channel = Channel::Open({node, AddressesOf(node), options.port, CipherOfRing(cmap),
                             kMillisecond * (options.fail_after == 0 ? kFailAfter : options.fail_after),
                             options.look == UINT32_MAX ? 0 : uint64_t{1000} * (options.look == 0 ? kDefaultPoll : options.look)},
                            &error);
    if (!channel) throw Failure{error};
    cpg_fd_get(cpg, &watched[0].fd);
    cmap_fd_get(cmap, &watched[1].fd);
    again.Reset(timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC));
    for (const int fd : {watched[0].fd, watched[1].fd, int{again}})
      if (!channel->Listen(fd)) throw Failure{std::strerror(errno)};
    Join(name);
  }

  void Join(const char* given) {
    const std::string full = GroupNamed(given);
    name.length = static_cast<uint32_t>(full.size());
    std::memcpy(name.value, full.data(), full.size());
    const int64_t until = Now() + kMaxJoin;
    cs_error_t result;
    while ((result = cpg_join(cpg, &name)) == CS_ERR_TRY_AGAIN && Now() < until) poll(nullptr, 0, 10);
    Check(result, "the group");
    DispatchWhile([this] { return !isIn; }, until);
    if (!isIn) throw Failure{"the group: no answer from the cluster within 10 s: see the daemon's log"};
    // A process that has just ended, or been killed, may still be in the group.
    DispatchWhile([this] { return second != 0; }, Now() + kMaxLeave);
    // Not earlier, or other nodes would take a duplicate for this node's program.
    isOpen = second == 0;
    if (second != 0) throw Failure{"process " + std::to_string(second) + " of this node has this name open: use it, or another name"};
    Announce();
  }

  /** Dispatches one event at a time, because a busy group never runs out of events. */
  template <typename Waits>
  void DispatchWhile(const Waits& waits, int64_t until) {
    while (waits() && Now() < until) {
      if (poll(watched, 1, 10) <= 0) continue;
      const cs_error_t result = cpg_dispatch(cpg, CS_DISPATCH_ONE_NONBLOCKING);
      if (result != CS_ERR_TRY_AGAIN) Check(result, "the group");
    }
  }

  void Announce() {
    std::vector<uint8_t> bytes = channel->Announce().Write();
    iovec part = {bytes.data(), bytes.size()};
    const cs_error_t result = cpg_mcast_joined(cpg, CPG_TYPE_AGREED, &part, 1);
    mustAnnounce = result == CS_ERR_TRY_AGAIN;
    itimerspec when = {};
    if (mustAnnounce) when.it_value.tv_nsec = kTryAgainEvery;
    timerfd_settime(again, 0, &when, nullptr);
  }

  /** Dispatches the daemon's events. Returns false if the daemon is gone. */
  bool Dispatch(bool* dispatched) {
    *dispatched = poll(watched, 2, 0) > 0;
    if (*dispatched && cpg_dispatch(cpg, CS_DISPATCH_ALL) != CS_OK) return false;
    if (*dispatched && cmap_dispatch(cmap, CS_DISPATCH_ALL) != CS_OK) return false;
    uint64_t count;
    if (mustAnnounce && read(again, &count, sizeof(count)) > 0) Announce();
    return true;
  }

  static void KeyChanged(cmap_handle_t cmap, cmap_track_handle_t, int32_t, const char*, cmap_notify_value, cmap_notify_value, void* self) {
    auto& direct = *static_cast<chorale_direct*>(self);
    try {
      direct.channel->Renew(CipherOfRing(cmap));
    } catch (const Failure&) {
      // Unknown settings may ask for encryption.
      direct.channel->Renew(Cipher::kAesGcm);
    }
    direct.Announce();
  }

  static chorale_direct& Of(cpg_handle_t cpg) {
    void* context = nullptr;
    cpg_context_get(cpg, &context);
    return *static_cast<chorale_direct*>(context);
  }

  static void Change(cpg_handle_t cpg, const cpg_name*, const cpg_address* members, size_t memberCount, const cpg_address* left,
                     size_t leftCount, const cpg_address* joined, size_t joinedCount) {
    chorale_direct& direct = Of(cpg);
    bool announces = false;
    for (size_t i = 0; i < leftCount; i++) {
      const Group::Member member = {left[i].nodeid, left[i].pid};
      if (direct.group->Left(member)) direct.channel->RemovePeer(member.node);
      if (member.node == direct.self.node && member.process == direct.second) direct.second = 0;
    }
    // The first configuration change lists the existing members.
    const cpg_address* news = direct.isIn ? joined : members;
    for (size_t i = 0; i < (direct.isIn ? joinedCount : memberCount); i++) {
      const Group::Member member = {news[i].nodeid, news[i].pid};
      announces = direct.group->Joined(member) || announces;
      if (!direct.isIn && member.node == direct.self.node && member.process != direct.self.process) direct.second = member.process;
    }
    if (direct.isOpen && announces) direct.Announce();
    direct.isIn = true;
  }

  static void Deliver(cpg_handle_t cpg, const cpg_name*, uint32_t node, uint32_t process, void* bytes, size_t length) {
    chorale_direct& direct = Of(cpg);
    const auto announcement = Announcement::Read(static_cast<const uint8_t*>(bytes), length);
    if (!announcement) return;
    direct.group->Announced({node, process}, *announcement,
                            [&](uint32_t other, const Pairing& pairing) { direct.channel->AddPeer(other, pairing); });
  }

  cpg_handle_t cpg = 0;
  cpg_name name = {};
  cmap_handle_t cmap = 0;
  /** The connections to cpg and cmap. */
  pollfd watched[2] = {{-1, POLLIN, 0}, {-1, POLLIN, 0}};
  OwnedFd again;
  Group::Member self = {};
  std::optional<Group> group;
  std::unique_ptr<Channel> channel;
  Event event = {};
  /** The last call returned no event. */
  bool hasSlept = true;
  int skipped = 0;
  bool isIn = false;
  /** This program takes part in the group. */
  bool isOpen = false;
  /** Another process of this node that opened the name first. */
  uint32_t second = 0;
  bool mustAnnounce = false;
};

extern "C" {

chorale_direct* chorale_direct_open(const char* name, const chorale_direct_options* options, char error[CHORALE_DIRECT_ERROR_BYTES]) {
  std::string reason;
  const chorale_direct_options defaults = {};
  try {
    const chorale_direct_options& given = options == nullptr ? defaults : *options;
    if (name == nullptr || *name == '\0' || std::strlen(name) > kMaxName)
      throw Failure{"a name has 1 to " + std::to_string(kMaxName) + " bytes"};
    if (given.fail_after != 0 && given.fail_after < kMinFailAfter / kMillisecond) throw Failure{"fail_after is 500 ms at least"};
    return new chorale_direct(name, given);
  } catch (const Failure& failure) {
    reason = failure.reason;
  } catch (const std::exception& exception) {
    reason = exception.what();
  }
  if (error != nullptr) std::snprintf(error, CHORALE_DIRECT_ERROR_BYTES, "%s", reason.c_str());
  return nullptr;
}

void chorale_direct_close(chorale_direct* direct) { delete direct; }

uint32_t chorale_direct_node(const chorale_direct* direct) { return direct->self.node; }

int chorale_direct_by_rdma(chorale_direct* direct, uint32_t node) { return direct->channel->UsesCard(node) ? 1 : 0; }

int chorale_direct_fd(const chorale_direct* direct) { return direct->channel->fd(); }

int chorale_direct_send(chorale_direct* direct, uint32_t node, const void* data, size_t bytes, uint64_t tag, int more) {
  switch (direct->channel->Send(node, tag, static_cast<const uint8_t*>(data), bytes, more != 0)) {
    case Sent::kOk:
      return 0;
    case Sent::kTooLong:
      errno = EMSGSIZE;
      break;
    case Sent::kUnknown:
      errno = EHOSTUNREACH;
      break;
    case Sent::kFull:
      errno = EAGAIN;
  }
  return -1;
}

int chorale_direct_next(chorale_direct* direct, chorale_direct_event* event) {
  for (bool dispatched = false; !direct->channel->Next(&direct->event);) {
    // A wake-up without a message comes from the daemon. Under constant traffic the daemon is still checked periodically.
    const bool wasWoken = direct->hasSlept;
    direct->hasSlept = true;
    if (!wasWoken && ++direct->skipped < kMaxSkipped) return 0;
    direct->skipped = 0;
    if (!direct->Dispatch(&dispatched)) {
      errno = ENOTCONN;
      return -1;
    }
    if (!dispatched) return 0;
  }
  direct->hasSlept = false;
  const Event& read = direct->event;
  *event = {static_cast<chorale_direct_kind>(read.kind), read.node, read.tag, read.bytes.data(), read.bytes.size()};
  return 1;
}

int chorale_direct_wait(chorale_direct* direct, chorale_direct_event* event, int timeout) {
  timespec began;
  if (timeout > 0) clock_gettime(CLOCK_MONOTONIC, &began);
  for (int left = timeout;;) {
    const int count = chorale_direct_next(direct, event);
    if (count != 0 || left == 0) return count;
    direct->channel->Await(left);
    if (timeout <= 0) continue;
    timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    left = std::max<int>(0, timeout - static_cast<int>((now.tv_sec - began.tv_sec) * 1000 + (now.tv_nsec - began.tv_nsec) / 1000000));
  }
}

}  // extern "C"
