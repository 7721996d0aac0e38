#pragma once

#include <dirent.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>

#include "../binding.h"
#include "../owned_fd.h"

namespace chorale {

inline pid_t OwnThread() { return static_cast<pid_t>(syscall(SYS_gettid)); }

/** Nanoseconds, or -1 unless this process has such a thread. */
inline int64_t CpuTimeOf(pid_t thread) {
  // This is how Linux numbers the clock of a thread. pthread_getcpuclockid would need the thread's handle.
  const auto clock = static_cast<clockid_t>(~static_cast<uint32_t>(thread) << 3 | 6);
  timespec time{};
  return clock_gettime(clock, &time) == 0 ? time.tv_sec * 1'000'000'000 + time.tv_nsec : -1;
}

/** The kernel's id of a thread, or -1 if it has ended. glibc has a function for that only from 2.42 on. */
inline pid_t IdOf(pthread_t thread) {
  clockid_t clock;
  return pthread_getcpuclockid(thread, &clock) == 0 ? ~(clock >> 3) : -1;
}

/** The argument of sched_setattr(2), which glibc declares only from 2.41 on. */
struct Scheduling {
  static constexpr uint64_t kResetOnFork = 1;

  uint32_t size = sizeof(Scheduling), policy = SCHED_OTHER;
  uint64_t flags = 0;
  int32_t nice = 0;
  uint32_t priority = 0;
  uint64_t sliceNs = 0, deadlineNs = 0, periodNs = 0;

  static Scheduling WithNice(int32_t nice) {
    Scheduling scheduling;
    scheduling.nice = nice;
    return scheduling;
  }

  bool Read(pid_t thread) { return syscall(SYS_sched_getattr, thread, this, sizeof *this, 0) == 0; }

  /** The threads and processes that `thread` starts do not inherit a raised priority. */
  bool Apply(pid_t thread) const {
    Scheduling copy = *this;
    copy.flags = kResetOnFork;
    return syscall(SYS_sched_setattr, thread, &copy, 0) == 0;
  }

  bool IsAbove(const Scheduling& other) const {
    // A thread keeps its previous nice value in SCHED_IDLE, where that has no effect.
    if (other.policy == SCHED_IDLE) return policy != SCHED_IDLE;
    return priority > 0 ? priority > other.priority : other.priority == 0 && nice < other.nice;
  }
};

/** The threads of this process. No method allocates memory, because a starved thread may hold the allocator's lock. */
class ThreadList {
 public:
  explicit ThreadList(Napi::Env env) : directory_(open("/proc/self/task", O_RDONLY | O_DIRECTORY | O_CLOEXEC)) {
    if (directory_ < 0) throw SystemError(env, errno, "open", "/proc/self/task");
  }

  int directory() const { return directory_; }

  template <typename Visit>
  void ForEach(Visit visit) const {
    alignas(dirent) char entries[4096];
    lseek(directory_, 0, SEEK_SET);
    for (long bytes; (bytes = syscall(SYS_getdents64, int{directory_}, entries, sizeof entries - sizeof(dirent))) > 0;) {
      for (long at = 0; at < bytes;) {
        const auto* entry = reinterpret_cast<const dirent*>(entries + at);
        if (const pid_t thread = std::atoi(entry->d_name); thread > 0) visit(thread);
        at += entry->d_reclen;
      }
    }
  }

  /** Whether the thread runs or waits for a CPU. `unknown` is the answer of a process that has no descriptor left. */
  bool IsRunnable(pid_t thread, bool unknown) const {
    Text text;
    const char* nameEnd = std::strrchr(Read(thread, "stat", text), ')');
    return nameEnd == nullptr ? unknown : nameEnd[2] == 'R';
  }

  bool HasName(pid_t thread, const char* name) const {
    Text text;
    return std::strncmp(Read(thread, "comm", text), name, std::strlen(name)) == 0;
  }

 private:
  using Text = char[64];

  const char* Read(pid_t thread, const char* file, Text& text) const {
    std::snprintf(text, sizeof text, "%d/%s", thread, file);
    const OwnedFd fd(openat(directory_, text, O_RDONLY | O_CLOEXEC));
    text[std::max<ssize_t>(0, read(fd, text, sizeof text - 1))] = '\0';
    return text;
  }

  const OwnedFd directory_;
};

}  // namespace chorale
