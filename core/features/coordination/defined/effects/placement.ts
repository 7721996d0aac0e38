import type { PluginContext } from '../../../../host/contract/plugin.js';
import type { Invocation } from '../../protocol/defined.proto.js';
import type { Ability } from './messages.proto.js';

/** A node gets an effect's first attempts again this long after another node has succeeded where it had failed. */
const AVOIDED_MS = 60_000;
/** Endless attempts have no last one, and must not stay on one node either. */
const MAX_ATTEMPTS_ALONE = 5;

/** Chooses the node for an attempt. */
export class Placement {
  /** By node and effect. */
  private readonly avoidedUntil = new Map<string, number>();

  constructor(private readonly context: Pick<PluginContext, 'nodeId' | 'clock'>) {}

  succeeded({ name, history }: Invocation, node: number): void {
    const until = this.context.clock.now() + AVOIDED_MS;
    for (const other of history?.failedOn ?? []) this.avoidedUntil.set(`${other} ${name}`, until);
    this.avoidedUntil.delete(`${node} ${name}`);
  }

  /** The attempts of one effect visit the nodes in turn, because the cause of a failure may lie in its node. */
  choose(
    { name, history, attempts = 0 }: Invocation,
    able: readonly (readonly [number, Ability])[],
    isLast: boolean,
  ): number {
    const { nodeId, clock } = this.context;
    const lastFailure = (node: number): number => history?.failedOn.indexOf(node) ?? -1;
    const isAvoided = (node: number): boolean => (this.avoidedUntil.get(`${node} ${name}`) ?? -Infinity) > clock.now();
    // A node with fewer settings may have missed a push, so it gets a retry only if no second node has tried otherwise.
    const triesAny = attempts === 0 || attempts >= MAX_ATTEMPTS_ALONE || (isLast && history?.failedOn.length === 1);
    const most = Math.max(...able.map(([, { settings }]) => settings.length));
    const [best] = able
      .filter(([, { settings }]) => triesAny || settings.length === most)
      .sort(
        ([a, ofA], [b, ofB]) =>
          lastFailure(a) - lastFailure(b) ||
          Number(isAvoided(a)) - Number(isAvoided(b)) ||
          ofB.settings.length - ofA.settings.length ||
          // A run on the executor needs no message.
          Number(b === nodeId) - Number(a === nodeId) ||
          a - b,
      );
    return best![0];
  }
}
