import type { SimulatedRings } from '../../../../support/sim/rings.js';

/** Notes when the gateways of two rings first fail to pass from one backbone ring to the next together. */
export class Partings {
  private readonly since: number;
  private readonly transitions: { at: number; gateway: number; members: readonly number[] }[] = [];

  /** `gateways` are on one backbone ring now. */
  constructor(
    private readonly rings: SimulatedRings,
    private readonly gateways: readonly number[],
  ) {
    this.since = rings.now;
    rings.onBackboneEvent = (gateway, event) => {
      if (event.kind === 'transitional') this.transitions.push({ at: rings.now, gateway, members: event.members! });
    };
  }

  /** Whether all gateways of the rings of these nodes have stayed together until a time. */
  stayedTogether(nodeIds: readonly number[], until: number): boolean {
    const isTheirs = (gateway: number): boolean => nodeIds.some((id) => this.rings.ringOf(id).nodes.has(gateway));
    const theirs = this.gateways.filter(isTheirs);
    const passed = this.transitions.filter(({ at, gateway }) => at <= until && isTheirs(gateway));
    return until >= this.since && passed.every(({ members }) => theirs.every((one) => members.includes(one)));
  }
}
