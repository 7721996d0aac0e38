#pragma once

#include <dlfcn.h>

namespace chorale {

/** The base of a table of functions that are looked up at run time: each member is initialized with `Take`. */
struct Library {
  void* handle;
  /** The name of a function that the library lacks. */
  const char* missing = nullptr;

  /** Converts to any function pointer. */
  struct Symbol {
    void* address;
    template <typename Function>
    operator Function*() const { return reinterpret_cast<Function*>(address); }
  };

  Symbol Take(const char* name) {
    void* address = dlsym(handle, name);
    if (address == nullptr) missing = name;
    return {address};
  }
};

}  // namespace chorale
