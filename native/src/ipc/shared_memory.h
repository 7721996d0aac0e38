#pragma once

#include <napi.h>

#include <cstdint>
#include <memory>
#include <string>

namespace chorale {

/** A mapped file, guarded against truncation (fault_guard.h). */
class SharedMapping {
 public:
  /** Maps the first `bytes` of an open file. Returns null with errno set on failure, or if the process is close to its map limit. */
  static std::shared_ptr<SharedMapping> Map(int fd, size_t bytes);
  ~SharedMapping();
  SharedMapping(const SharedMapping&) = delete;
  SharedMapping& operator=(const SharedMapping&) = delete;

  uint8_t* data() const { return data_; }
  size_t bytes() const { return bytes_; }
  int place() const { return place_; }

 private:
  SharedMapping(uint8_t* data, size_t bytes, int place) : data_(data), bytes_(bytes), place_(place) {}
  uint8_t* const data_;
  const size_t bytes_;
  const int place_;
};

/** The mapping of a SharedMemory, or null if it is closed. Throws a TypeError for any other value. */
std::shared_ptr<SharedMapping> MappingArgument(Napi::Value value);

}  // namespace chorale
