import type { Cluster } from 'chorale';
import type { SimulatedEffectContext } from 'chorale/testing';
import type { Host } from '../../plugins/fence/search/host.js';
import type { World } from '../../plugins/fence/search/world.js';
import { Property } from './properties.js';
import { REGISTERS } from './registers.js';

/** Long enough that most faults and commands meet a run. */
const RUN_MS = 4000;
/** The first attempt of every such number throws. */
const THROWS_EVERY = 5;

interface Run {
  readonly host: Host;
  readonly id: string;
  /** It has thrown, or its node has failed or lost quorum before a client saw its result. */
  mayRepeat: boolean;
}

/** The outside system that the defined service calls once for each number. It has no idempotency key. */
export class Effects {
  /** By number. */
  private readonly lastRuns = new Map<number, Run>();
  /** By number: when its change was acknowledged. It stays until a client has seen its result. */
  private readonly awaited = new Map<number, number>();
  private readonly completed = new Set<number>();

  constructor(private readonly world: World) {}

  /** Returns a row with a `Date`, as the client of a database does. */
  async run({ nodeId, id, attempt, sleep }: SimulatedEffectContext, number: number): Promise<unknown> {
    const { world } = this;
    const last = this.lastRuns.get(number);
    const text = `n${nodeId} runs effect ${number}`;
    world.note(text);
    this.noteFaults();
    // The other half of a pair may learn a moment later that this one has gone on without it.
    if (last !== undefined && !world.host(nodeId).ring.includes(last.host)) this.hostFailed(last.host);
    if (last?.mayRepeat === false) world.observer.violate(Property.EFFECT_ONCE, `${text} after n${last.host.id}`);
    if (last !== undefined && last.id !== id) world.observer.violate(Property.EFFECT_ONCE, `${text} with another id`);
    const throws = attempt === 1 && number % THROWS_EVERY === 0;
    this.lastRuns.set(number, { host: world.host(nodeId), id, mayRepeat: throws });
    if (throws) throw new Error('the other system is busy');
    await sleep(RUN_MS);
    return { at: new Date(number) };
  }

  started(number: number): void {
    this.awaited.set(number, this.world.now);
  }

  hasCompletedAllBefore(time: number): boolean {
    return [...this.awaited.values()].every((startedAt) => startedAt >= time);
  }

  /** Call it periodically, and when a fault begins. */
  noteFaults(): void {
    const { hosts } = this.world;
    for (const host of hosts) {
      if (host.daemon === undefined) continue;
      const isAvailable = host.daemon.node.host.service('registers')?.durability?.status.state !== 'unavailable';
      const isIsolated = host.isCut || hosts.some((other) => other.isSplit !== host.isSplit);
      if (!host.isQuorate || !isAvailable || isIsolated) this.hostFailed(host);
    }
  }

  hostFailed(host: Host): void {
    for (const [number, run] of this.lastRuns) run.mayRepeat ||= run.host === host && !this.completed.has(number);
  }

  /** With `all`, it also reads the results that were seen before. */
  async verify(client: Cluster, all = false): Promise<void> {
    const seen = all ? [...this.completed] : [];
    const numbers = [...this.awaited.keys(), ...seen];
    const results = await client.service(REGISTERS).results(numbers);
    for (const [at, number] of numbers.entries()) {
      if (results[at] === '' && !seen.includes(number)) continue;
      if (results[at] !== new Date(number).toJSON())
        return this.world.observer.violate(Property.EFFECT_RESULT, `effect ${number} has "${results[at]}"`);
      this.awaited.delete(number);
      this.completed.add(number);
      this.lastRuns.get(number)!.mayRepeat = false;
    }
  }
}
