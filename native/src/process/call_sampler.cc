#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <ctime>
#include <map>
#include <mutex>
#include <vector>

#include "../job_thread.h"
#include "../loop_handles.h"
#include "../owned_fd.h"

namespace chorale {

namespace {

constexpr double kSamplesPerLimit = 8;
constexpr double kMaxReportIntervalMs = 60'000;
/** A site has the service in these bits, and the hook in the others. */
constexpr int32_t kServiceBits = ~0xffff;

double MillisecondsOf(clockid_t clock) {
  timespec time{};
  clock_gettime(clock, &time);
  return time.tv_sec * 1e3 + time.tv_nsec / 1e6;
}

void Replace(std::string& text, const std::string& field, const std::string& value) {
  if (const size_t at = text.find(field); at != std::string::npos) text.replace(at, field.size(), value);
}

struct Destination {
  std::string kind, path;
  int fd;
  std::string prefix;

  /** A line that cannot be written at once is lost. */
  void Write(const std::string& text) const {
    const std::string line = Prefix() + text + (kind == "datagram" ? "" : "\n");
    if (kind == "descriptor") return WriteTo(fd, line);
    if (kind == "file") return WriteTo(OwnedFd(open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_NONBLOCK | O_CLOEXEC, 0640)), line);
    sockaddr_un address = {AF_UNIX, {}};
    path.copy(address.sun_path, sizeof address.sun_path - 1);
    const OwnedFd sender(socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    sendto(sender, line.data(), line.size(), MSG_NOSIGNAL, reinterpret_cast<const sockaddr*>(&address), sizeof address);
  }

  std::string Prefix() const {
    timespec now{};
    clock_gettime(CLOCK_REALTIME, &now);
    tm local{};
    localtime_r(&now.tv_sec, &local);
    std::string format = prefix;
    Replace(format, "{ms}", std::to_string(1000 + now.tv_nsec / 1'000'000).substr(1));
    char text[512];
    return {text, strftime(text, sizeof text, format.c_str(), &local)};
  }

  static void WriteTo(int fd, const std::string& line) {
    pollfd writable = {fd, POLLOUT, 0};
    if (poll(&writable, 1, 0) == 1) std::ignore = write(fd, line.data(), line.size());
  }
};

/** Shared with JavaScript. */
struct Cells {
  std::atomic<int32_t> site{0}, isArmed{0}, sampledService{0}, hasSample{0};

  void* data() { return this; }
  size_t bytes() const { return sizeof *this; }
};

/**
 * A thread that samples which service the event loop is calling, and logs one that does not return. It sleeps while no service is
 * called. core/platform/native-calls.ts describes the interface.
 */
class CallSampler : public Wrapped<CallSampler> {
 public:
  explicit CallSampler(const Napi::CallbackInfo& info) : Wrapped(info), timer_(timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC)) {
    const Napi::Env env = info.Env();
    if (timer_ < 0) throw SystemError(env, errno, "timerfd_create", "to watch the event loop");
    pthread_getcpuclockid(pthread_self(), &cpuClock_);
    info.This().As<Napi::Object>().Set("cells", Share(env, cells_));
    handles_ = std::make_unique<LoopHandles>(env, this, [this] { Close(); });
    thread_.emplace(env, "to watch the event loop", [this] { Run(); });
    thread_->Begin();
  }

  ~CallSampler() override { Close(); }

  void SetText(int32_t key, const std::string& text) {
    const std::lock_guard lock(mutex_);
    texts_[key] = text;
  }

  void SetDestinations(Napi::Array list) {
    std::vector<Destination> destinations;
    for (uint32_t i = 0; i < list.Length(); i++) {
      const auto given = Argument<Napi::Object>(list.Get(i));
      const auto text = [&](const char* name) { return Argument<std::optional<std::string>>(given.Get(name)).value_or(""); };
      destinations.push_back({text("kind"), text("path"), Argument<std::optional<int>>(given.Get("fd")).value_or(-1), text("prefix")});
    }
    const std::lock_guard lock(mutex_);
    destinations_.swap(destinations);
  }

  void Arm(double limitMs) {
    const std::lock_guard lock(mutex_);
    limitMs_ = std::max(kSamplesPerLimit, limitMs);
    if (isClosed_) cells_->isArmed = 1;
    else Sample();
  }

  double Elapsed(bool isCpuTime) {
    const std::lock_guard lock(mutex_);
    return isCpuTime ? MillisecondsOf(cpuClock_) - sinceCpuMs_ : MillisecondsOf(CLOCK_MONOTONIC) - sinceMs_;
  }

  void Close() {
    {
      const std::lock_guard lock(mutex_);
      if (std::exchange(isClosed_, true)) return;
      SetTimer(0);
    }
    thread_.reset();
    timer_.Reset();
    handles_.reset();
  }

 private:
  void Run() {
    for (uint64_t expirations; read(timer_, &expirations, sizeof expirations) > 0 || errno == EINTR;) {
      std::unique_lock lock(mutex_);
      if (isClosed_) return;
      const int32_t site = Sample();
      const double ms = MillisecondsOf(CLOCK_MONOTONIC) - sinceMs_;
      if (site == 0 || ms < reportAtMs_) continue;
      reportAtMs_ = ms + std::min(3 * ms, kMaxReportIntervalMs);
      std::string text = texts_[site & kServiceBits];
      Replace(text, "{ms}", std::to_string(static_cast<int64_t>(ms)));
      Replace(text, "{hook}", texts_[site & ~kServiceBits]);
      const std::vector<Destination> destinations = destinations_;
      // The event loop must not wait for a log.
      lock.unlock();
      for (const Destination& destination : destinations) destination.Write(text);
    }
  }

  /** Returns the site that is being called, and then plans the next sample. The caller has the mutex. */
  int32_t Sample() {
    // First, so that a call that begins after the next line arms the timer itself.
    cells_->isArmed = 0;
    const int32_t site = cells_->site;
    const int32_t before = cells_->sampledService.exchange(site & kServiceBits);
    if (site == 0) return 0;
    cells_->isArmed = 1;
    cells_->hasSample = 1;
    if (before != (site & kServiceBits)) {
      sinceMs_ = MillisecondsOf(CLOCK_MONOTONIC);
      sinceCpuMs_ = MillisecondsOf(cpuClock_);
      reportAtMs_ = limitMs_;
    }
    SetTimer(limitMs_ / kSamplesPerLimit);
    return site;
  }

  void SetTimer(double ms) {
    // 0 would stop it.
    const int64_t ns = static_cast<int64_t>(std::min(ms, kMaxReportIntervalMs) * 1e6) + 1;
    const itimerspec once = {{}, {ns / 1'000'000'000, ns % 1'000'000'000}};
    timerfd_settime(timer_, 0, &once, nullptr);
  }

  const std::shared_ptr<Cells> cells_ = std::make_shared<Cells>();
  OwnedFd timer_;
  clockid_t cpuClock_ = CLOCK_PROCESS_CPUTIME_ID;
  std::unique_ptr<LoopHandles> handles_;
  std::optional<JobThread> thread_;

  std::mutex mutex_;
  std::map<int32_t, std::string> texts_;
  std::vector<Destination> destinations_;
  double limitMs_ = 0, sinceMs_ = 0, sinceCpuMs_ = 0, reportAtMs_ = 0;
  bool isClosed_ = false;
};

}  // namespace

static const Exports kCallSamplerExports([](Napi::Object exports) {
  CallSampler::ExportClass(exports, "CallSampler", {
    Method<&CallSampler::SetText>("setText"),
    Method<&CallSampler::SetDestinations>("setDestinations"),
    Method<&CallSampler::Arm>("arm"),
    Method<&CallSampler::Elapsed>("elapsed"),
    Method<&CallSampler::Close>("close"),
  });
});

}  // namespace chorale
