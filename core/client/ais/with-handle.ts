import { nodeClock } from '../../platform/node-clock.js';
import type { Clock } from '../../base/clock.js';
import type { SaError } from '../protocol/ais/error.js';
import { IS_LOST } from './library.js';

const RETRY_MS = 100;
const OUTAGES = ['SA_AIS_ERR_LIBRARY', 'SA_AIS_ERR_TRY_AGAIN', 'SA_AIS_ERR_TIMEOUT'];

/**
 * Opens a library handle, runs `use` with it, and finalizes it. `open` is repeated until the node serves. If `use` rejects because
 * the service is gone, it runs again with a new handle, so it must expect that its last call may have taken effect.
 *
 * @param options in a simulation, the program. A `signal` ends the repetitions with its reason.
 */
export async function withHandle<H extends { finalize(): Promise<void> }, T>(
  open: () => Promise<H>,
  use: (handle: H) => Promise<T>,
  { clock = nodeClock, signal }: { readonly clock?: Clock; readonly signal?: AbortSignal } = {},
): Promise<T> {
  for (;;) {
    signal?.throwIfAborted();
    let handle: H | undefined;
    try {
      handle = await open();
      return await use(handle);
    } catch (error) {
      const { spec } = Object(error) as SaError;
      // The objects of a lost handle are closed.
      const isLost =
        spec === 'SA_AIS_ERR_BAD_HANDLE' ? Object(handle)[IS_LOST] === true : spec === 'SA_AIS_ERR_LIBRARY';
      if (handle === undefined ? !OUTAGES.includes(spec) : !isLost) throw error;
    } finally {
      // `use` may have finalized it.
      await handle?.finalize().catch(() => undefined);
    }
    await new Promise<void>((resolve) => clock.timer(resolve).start(RETRY_MS));
  }
}
