#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

namespace chorale {

/** Anonymous memory, faulted in lazily, and unmapped when the last reference (native or a JavaScript buffer) is released. */
class Mapping {
 public:
  /** Null, with errno set, if the system refuses. */
  static std::shared_ptr<Mapping> Create(size_t bytes);
  ~Mapping();
  Mapping(const Mapping&) = delete;
  Mapping& operator=(const Mapping&) = delete;

  uint8_t* data() const { return data_; }
  size_t bytes() const { return bytes_; }

 private:
  Mapping(uint8_t* data, size_t bytes) : data_(data), bytes_(bytes) {}
  uint8_t* const data_;
  const size_t bytes_;
};

/** Keeps the pages between two addresses in memory once they are touched. False, with errno set, if the system refuses. */
bool LockPages(uintptr_t begin, uintptr_t end);

/** Locks all existing mappings in the same way, and later ones as far as the limit allows. */
bool LockMappings();

}  // namespace chorale
