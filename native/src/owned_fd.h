#pragma once

#include <unistd.h>

#include <utility>

namespace chorale {

/** A file descriptor that is closed with its owner, even if the owner's constructor throws. -1: none. */
class OwnedFd {
 public:
  explicit OwnedFd(int fd = -1) : fd_(fd) {}
  ~OwnedFd() { Reset(); }
  OwnedFd(const OwnedFd&) = delete;
  OwnedFd& operator=(const OwnedFd&) = delete;

  operator int() const { return fd_; }
  /** Passes the descriptor on to another owner. */
  int Release() { return std::exchange(fd_, -1); }
  /** Closes the current descriptor and takes ownership of another. */
  void Reset(int fd = -1) {
    if (fd_ >= 0) close(fd_);
    fd_ = fd;
  }

 private:
  int fd_;
};

}  // namespace chorale
