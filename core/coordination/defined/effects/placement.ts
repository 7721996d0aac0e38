import type { PluginContext } from '../../../host/plugin.js';
import type { Invocation } from '../../protocol/defined.proto.js';
import type { Ability } from './messages.proto.js';

/** A node gets an effect's first attempts again this long after another node has succeeded where it had failed. */
const AVOIDED_MS = 60_000;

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
  choose({ name, history }: Invocation, able: readonly (readonly [number, Ability])[]): number {
    const { nodeId, clock } = this.context;
    const lastFailure = (node: number): number => history?.failedOn.indexOf(node) ?? -1;
    const isAvoided = (node: number): boolean => (this.avoidedUntil.get(`${node} ${name}`) ?? -Infinity) > clock.now();
    const [best] = able.toSorted(
      ([a, ofA], [b, ofB]) =>
        lastFailure(a) - lastFailure(b) ||
        Number(isAvoided(a)) - Number(isAvoided(b)) ||
        // A node with fewer settings may have missed a push.
        ofB.settings - ofA.settings ||
        // A run on the executor needs no message.
        Number(b === nodeId) - Number(a === nodeId) ||
        a - b,
    );
    return best![0];
  }
}
