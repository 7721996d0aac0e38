#pragma once

#include <cstddef>
#include <cstdint>

namespace chorale {

/**
 * Guards mappings of files that another process can truncate. An access beyond the end of such a file would kill the process with
 * SIGBUS; instead it gets a zero page, and the mapping is marked. Any other SIGBUS goes to the previous handler.
 */
namespace fault_guard {

constexpr int kMaxMappings = 1 << 20;

/** Returns the mapping's slot, or -1 if there are too many. The first file that can shrink installs the signal handler. */
int Register(void* base, size_t bytes, bool can_shrink);
void Unregister(int slot);
/** The fault count of each registered mapping; never freed. Null if allocation fails. */
int32_t* Faults();

}  // namespace fault_guard

}  // namespace chorale
