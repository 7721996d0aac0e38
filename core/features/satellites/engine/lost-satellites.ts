import type { Clock } from '../../../base/clock.js';
import type { Condition } from '../../../base/conditions.js';
import { MEMBERSHIP } from '../../../client/protocol/node-conditions.js';
import type { SatelliteRecord } from '../protocol/satellites.proto.js';

/** No list says which satellites should exist, so the warning about one that never returns has to end by itself. */
const REMEMBERED_MS = 3_600_000;
/** The warning names no more satellites than this. */
const MAX_SHOWN = 10;

/** The satellites that the cluster has removed for their silence, and that have not returned. */
export class LostSatellites {
  /** The oldest first. */
  private readonly lost = new Map<number, { readonly name: string; readonly at: number }>();

  constructor(private readonly clock: Clock) {}

  /** @param isWanted false for a satellite that the operator has revoked */
  conditions(isWanted: (nodeId: number) => boolean): Condition[] {
    this.forgetOld();
    const names = [...this.lost].flatMap(([nodeId, { name }]) => (isWanted(nodeId) ? `${nodeId} (${name})` : []));
    if (names.length === 0) return [];
    const more = names.length > MAX_SHOWN ? ` and ${names.length - MAX_SHOWN} more` : '';
    const satellites = `${names.length === 1 ? 'satellite' : 'satellites'} ${names.slice(0, MAX_SHOWN).join(', ')}${more}`;
    return [MEMBERSHIP.raise('satellite-lost', { satellites })];
  }

  has(nodeId: number): boolean {
    return this.lost.has(nodeId);
  }

  add({ nodeId, name }: SatelliteRecord): void {
    this.forgetOld();
    this.lost.set(nodeId, { name, at: this.clock.now() });
  }

  returned(nodeId: number): void {
    this.lost.delete(nodeId);
  }

  private forgetOld(): void {
    for (const [nodeId, { at }] of this.lost) {
      if (this.clock.now() - at < REMEMBERED_MS) return;
      this.lost.delete(nodeId);
    }
  }
}
