import { isNowhere } from '../../../replication/order-log/place.js';
import type { Hello } from '../link/handshake.js';
import type { Holder } from './messages.js';

/**
 * Whether the sender of a HELLO must wait, because another daemon may still have a lease for its id. That lasts while the holder is
 * attached, and after the loss of its link until the cluster removes it. Only a daemon that has restarted on the holder's machine need
 * not wait for the removal.
 */
export function mustWaitFor(holder: Holder, { run, place, resumes }: Hello, address: string): boolean {
  // Two daemons can start in the same second, but the holder knows a position from its parent.
  const isHolder = run === holder.run && (resumes || !isNowhere(place));
  if (isHolder) return false;
  return address !== holder.address || (holder.attached && run !== holder.run);
}
