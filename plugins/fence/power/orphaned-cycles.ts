import type { PluginContext } from 'chorale/sdk/engine';
import { attempt } from 'chorale/sdk/library';
import type { Domain } from '../domain/domain.js';
import type { Attempt } from '../domain/state.js';

/** This covers the boot of a server. Much later, a person may be working on the victim. */
const MAX_AGE_MS = 1_200_000;

export interface OrphanDependencies extends Pick<PluginContext, 'nodeId' | 'store'> {
  epochMs(): number;
}

/** Finds the victims whose executor may have crashed between "off" and "on". That is another node, or this node's earlier daemon. */
export class OrphanedCycles {
  /** By victim: the latest attempt. Its executor owes the "on" even after a failure. */
  private readonly attempts = new Map<number, Attempt>();
  private readonly key: string;
  /** The victims in the stored record; undefined until that has been read. */
  private stored: string | undefined;

  constructor(private readonly dependencies: OrphanDependencies) {
    this.key = `node${dependencies.nodeId}.power`;
  }

  /** Returns each victim once. Call it after every change of the domain. */
  take({ state, nodes }: Domain): number[] {
    const found = this.stored === undefined ? this.load() : [];
    for (const [victim, { executor, run }] of this.attempts) {
      const isVictim = state.stateOf(victim) === 'victim';
      if (isVictim && nodes.get(executor)?.run === run) continue;
      this.attempts.delete(victim);
      if (isVictim) found.push(victim);
    }
    for (const [victim, one] of state.cases) if (one.attempt !== undefined) this.attempts.set(victim, one.attempt);
    return found.filter((victim) => victim !== this.dependencies.nodeId);
  }

  /** Tells the next daemon which machines this one has yet to switch on. */
  save(victims: readonly number[]): void {
    const { store, epochMs } = this.dependencies;
    if (this.stored === undefined || this.stored === victims.join()) return;
    this.stored = victims.join();
    const text = victims.length === 0 ? 'none' : `${this.stored} at ${epochMs()}`;
    attempt(() => store.save(this.key, new TextEncoder().encode(`${text}\n`)));
  }

  private load(): number[] {
    const { store, epochMs } = this.dependencies;
    const text = attempt(() => new TextDecoder().decode(store.load(this.key))) ?? '';
    const [, victims = '', timeMs] = /^([\d,]+) at (\d+)\n$/.exec(text) ?? [];
    this.stored = victims;
    return victims !== '' && Math.abs(epochMs() - Number(timeMs)) < MAX_AGE_MS ? victims.split(',').map(Number) : [];
  }
}
