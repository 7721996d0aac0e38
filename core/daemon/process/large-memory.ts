import type { Clock } from '../../base/clock.js';
import { attempt } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import type { NativeAddon } from '../../platform/native.js';

/** The kernel frees this much in about 20 ms. */
const LARGE_BYTES = 192 << 20;
const CHECK_MS = 1000;

/**
 * The other nodes learn of a killed daemon when its sockets close, which Linux does only after it has freed the daemon's memory. Once
 * that is large, a child holds it, so that a failover takes no longer with a large state. Returns a function that ends the watch.
 */
export function watchForLargeMemory(
  clock: Clock,
  native: Pick<NativeAddon, 'holdMemoryAtExit'>,
  log: Logger,
): () => void {
  const timer = clock.timer(() => {
    if (residentBytes() < LARGE_BYTES) return timer.start(CHECK_MS, CHECK_MS / 2);
    if (native.holdMemoryAtExit()) return;
    log.log('info', 'The process chorale-memory cannot be started, so other nodes notice a crash of this daemon later');
  });
  timer.start(CHECK_MS, CHECK_MS / 2);
  return () => timer.stop();
}

/** Not getrusage's peak, which a process inherits from its parent. 0 while no file descriptor is free to read it. */
function residentBytes(): number {
  return attempt(() => process.memoryUsage.rss()) ?? 0;
}
