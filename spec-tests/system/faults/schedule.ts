import type { Random } from '../../../core/sdk/testing/random.js';

/** Something that is wrong for a time. Nodes are numbered as their hosts: ring nodes first, then satellites. */
export type Fault =
  /** The daemon is killed, and started again at the end: with `losesDisk`, without its state directory. */
  | { readonly kind: 'kill'; readonly node: number; readonly losesDisk?: true }
  /** The daemon is asked to end. */
  | { readonly kind: 'stop'; readonly node: number }
  /** The daemon does not run, its clients and components do. */
  | { readonly kind: 'pause'; readonly node: number }
  /** Nothing on the host runs, as with a virtual machine that is moved. */
  | { readonly kind: 'freeze'; readonly node: number }
  /** The client program is killed, and another one is started at the end. */
  | { readonly kind: 'kill client'; readonly node: number }
  /** The application's process is killed, wherever it runs. */
  | { readonly kind: 'kill component' }
  /** All nodes get a new key file, and this node is told to reload until it has done so. */
  | { readonly kind: 'rotate key'; readonly node: number }
  /** Packets between the two groups are lost. A satellite that is in neither reaches both. */
  | { readonly kind: 'split'; readonly nodes: readonly number[]; readonly others: readonly number[] }
  /** Two nodes do not hear each other, but all others hear both. */
  | { readonly kind: 'cut'; readonly nodes: readonly [number, number] }
  /** The second node does not hear the first one. */
  | { readonly kind: 'deafen'; readonly nodes: readonly [number, number] }
  /** One of the node's two links drops all traffic. */
  | { readonly kind: 'link down'; readonly node: number; readonly link: number }
  /** A part of the packets to the node is lost. */
  | { readonly kind: 'loss'; readonly node: number; readonly percent: number };

/** Times are milliseconds; `from` counts from the beginning of the round. */
export interface Episode {
  readonly from: number;
  readonly lastsMs: number;
  readonly fault: Fault;
  /** The fault lasts longer if the application has not moved away from it yet. */
  readonly untilFailover?: true;
  /** Strikes while the cluster recovers: its `from` counts from the first new ring after this fault begins, or ends. */
  readonly second?: Episode & { readonly after: 'begin' | 'end' };
}

export interface Hosts {
  readonly ring: readonly number[];
  readonly satellites: readonly number[];
}

const RING_CHANGING = { kill: 3, stop: 1, pause: 2, freeze: 2, split: 5 };
const WEIGHTS: Record<Fault['kind'], number> = {
  ...RING_CHANGING,
  'kill client': 1,
  'kill component': 1,
  'rotate key': 2,
  cut: 2,
  deafen: 2,
  'link down': 2,
  loss: 2,
};
const MIN_FAULT_MS = 300;

/** Draws the faults of one round. */
export class Schedule {
  /** State in memory survives a minority that forgets it, so no more daemons than that end in one round. */
  private readonly mortal: readonly number[];

  constructor(
    private readonly random: Random,
    private readonly hosts: Hosts,
  ) {
    this.mortal = random.shuffled(hosts.ring).slice(0, Math.floor((hosts.ring.length - 1) / 2));
  }

  /** Faults that the ring must not notice. */
  harmless(): Fault[] {
    // Link 0 is the one in use where messages take only one.
    return [{ kind: 'link down', node: this.random.pick(this.hosts.ring), link: 0 }, this.fault('rotate key')];
  }

  /** A fault that most nodes can do without, whatever it is. */
  lasting(): Fault {
    return this.fault(this.random.pick(['pause', 'split', 'cut', 'deafen', 'loss'] as const));
  }

  /** Any faults, of which some have a second one. */
  mixed(roundMs: number): Episode[] {
    const { random } = this;
    return Array.from({ length: random.between(2, 5) }, () => {
      const episode = this.episode(this.fault(random.weighted(WEIGHTS)), roundMs);
      const hasSecond = episode.fault.kind in RING_CHANGING && random.chance(0.6);
      return hasSecond ? { ...episode, second: this.second(roundMs) } : episode;
    });
  }

  /** One of everything: the application's node is cut off until it fails over, amid a key rotation and other faults. */
  failover(roundMs: number, activeNode: number): Episode[] {
    const { random } = this;
    const lastsMs = Math.round(roundMs * random.uniform(0.35, 0.5));
    const ofSatellite = {
      kind: random.pick(['kill', 'pause', 'freeze'] as const),
      node: random.pick(this.hosts.satellites),
    };
    const others = [this.fault('rotate key'), this.fault('link down'), ofSatellite];
    return [
      { from: 0, lastsMs, fault: this.split([activeNode]), untilFailover: true, second: this.second(roundMs) },
      ...others.map((fault) => this.episode(fault, lastsMs + 1000)),
    ];
  }

  private episode(fault: Fault, untilMs: number): Episode {
    const from = this.random.below(untilMs - MIN_FAULT_MS);
    const lastsMs = Math.min(untilMs - from, Math.round(this.random.logUniform(MIN_FAULT_MS, untilMs)));
    return { from, lastsMs, fault };
  }

  private second(roundMs: number): NonNullable<Episode['second']> {
    const { random } = this;
    return {
      after: random.pick(['begin', 'end'] as const),
      // Synchronization takes some milliseconds, the start of a component some hundreds.
      from: Math.floor(random.logUniform(1, 300)) - 1,
      lastsMs: Math.round(random.uniform(MIN_FAULT_MS, 0.35 * roundMs)),
      fault: this.fault(random.weighted({ ...RING_CHANGING, 'rotate key': 1, deafen: 1 })),
    };
  }

  private fault(kind: Fault['kind']): Fault {
    const { random, hosts } = this;
    const shuffled = random.shuffled(hosts.ring);
    const [one, other] = shuffled as [number, number];
    const orSatellite = (node: number): number => (random.chance(0.2) ? random.pick(hosts.satellites) : node);
    switch (kind) {
      case 'kill':
      case 'stop':
        return { kind, node: orSatellite(random.pick(this.mortal)) };
      case 'pause':
      case 'freeze':
      case 'kill client':
        return { kind, node: orSatellite(one) };
      case 'kill component':
        return { kind };
      case 'rotate key':
        return { kind, node: one };
      case 'split':
        return this.split(shuffled.slice(0, random.between(1, Math.floor(shuffled.length / 2))));
      case 'cut':
      case 'deafen':
        return { kind, nodes: [one, orSatellite(other)] };
      case 'link down':
        return { kind, node: one, link: random.below(2) };
      case 'loss':
        return { kind, node: one, percent: random.between(1, 60) };
    }
  }

  private split(minority: readonly number[]): Fault {
    const nodes = minority.toSorted();
    const others = this.hosts.ring.filter((node) => !nodes.includes(node));
    for (const satellite of this.hosts.satellites) this.random.pick([nodes, others, []]).push(satellite);
    return { kind: 'split', nodes, others };
  }
}

export function faultText(fault: Fault): string {
  switch (fault.kind) {
    case 'kill component':
      return fault.kind;
    case 'kill':
      return `kill ${fault.node}${fault.losesDisk ? ' and delete its state directory' : ''}`;
    case 'rotate key':
      return `rotate the key on ${fault.node}`;
    case 'split':
      return `split ${fault.nodes.join(' ')} from ${fault.others.join(' ')}`;
    case 'cut':
      return `cut between ${fault.nodes.join(' and ')}`;
    case 'deafen':
      return `${fault.nodes[1]} does not hear ${fault.nodes[0]}`;
    case 'link down':
      return `link ${fault.link} of ${fault.node} is down`;
    case 'loss':
      return `${fault.node} loses ${fault.percent} % of what it is sent`;
    default:
      return `${fault.kind} ${fault.node}`;
  }
}
