#pragma once

#include <sys/socket.h>
#include <sys/un.h>

#include <string>

namespace chorale {

/**
 * The address of a Unix socket: a path if the name begins with '/', else an abstract name, without any leading '@' and padded with
 * zeros to full length.
 */
struct UnixAddress {
  sockaddr_un name = {};
  socklen_t length = 0;

  /** False if the name is empty or too long. */
  bool Set(const std::string& text);
  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&name); }
};

}  // namespace chorale
