#pragma once

namespace chorale {

/** Lets the C heap keep the memory of long messages for the next ones. */
void KeepFreeMemory();

/** Ends that, and returns the free memory to the system. */
void ReturnFreeMemory();

}  // namespace chorale
