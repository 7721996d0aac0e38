import { DrainPhase, StopPhase, type DrainRequest, type DrainState, type MemberState } from './messages.proto.js';

/** The ring, and what its members have announced. */
export class Members {
  ring = 0;
  all: readonly number[] = [];
  /** Of the members that run this service. */
  states = new Map<number, MemberState>();
  /** The ring is synchronized, and has not ended. */
  isStable = false;

  get drains(): DrainState[] {
    return [...this.states.values()].flatMap(({ drains }) => drains);
  }

  get requests(): DrainRequest[] {
    return [...this.states.values()].flatMap(({ requests }) => requests);
  }

  get stopping(): number[] {
    return [...this.states].flatMap(([node, { stop }]) => (stop === StopPhase.RUNNING ? [] : node));
  }

  /** The members that may leave at any moment. */
  get gone(): number[] {
    const drained = this.drains.flatMap(({ node, phase }) => (phase >= DrainPhase.MOVING ? node : []));
    return this.all.filter((node) => drained.includes(node) || this.stopping.includes(node));
  }

  inPhase(wanted: DrainPhase): number[] {
    return this.drains.flatMap(({ node, phase }) => (phase === wanted ? node : []));
  }
}
