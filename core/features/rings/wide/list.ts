import type { Clock } from '../../../base/clock.js';
import type { Logger } from '../../../base/logger.js';
import { withNames } from '../../../base/node-list.js';
import { capability } from '../../../host/contract/tokens.js';
import type { Members } from './members.js';
import type { Hello } from './messages.proto.js';
import { WideNames } from './names.js';

/** The capability under which the node provides `ListHost`. */
export const WIDE_LIST = capability<ListHost>('wide list');

/** The node's side of `rings.wide`. */
export interface ListHost {
  /** As in the configuration that was loaded last. */
  configured(): readonly string[];
  /** Calls `listener` after each reload. */
  follow(listener: () => void): void;
  /** Tells discovery the list in force, and whether other rings may have another. */
  announce(patterns: readonly string[]): void;
  /** Forms the ring again, with a synchronization of all services. */
  reform(): void;
}

/** The list of wide groups in force on this ring. It follows from the ordered hellos and reports, so all members change it at one point. */
export class WideList {
  readonly names: WideNames;
  private since: number;

  constructor(
    private readonly host: ListHost,
    private readonly members: Members,
    private readonly context: { readonly clock: Clock; readonly log: Logger },
    private readonly changed: (before: WideNames) => void,
  ) {
    this.names = new WideNames(host.configured());
    this.since = context.clock.now();
  }

  get configured(): string[] {
    return [...new Set(this.host.configured())].sort();
  }

  get hello(): Pick<Hello, 'names' | 'namesDigest' | 'namesAgeMs'> {
    const { patterns, digest } = this.names;
    return { names: [...patterns], namesDigest: digest, namesAgeMs: Math.floor(this.context.clock.now() - this.since) };
  }

  /** Why the configured list is not in force. */
  get obstacle(): string | undefined {
    const { configured } = this;
    if (sameList(configured, this.names.patterns)) return undefined;
    const others = [...this.members.reports].flatMap(([nodeId, { wide }]) =>
      sameList(wide, configured) ? [] : nodeId,
    );
    return `set the same list on node ${withNames(others, this.context.log)} and reload`;
  }

  /** The rings on the backbone that have another list. */
  get otherRings(): string[] {
    return [...new Set([...this.members.reports.values()].flatMap(({ backbone }) => backbone?.otherLists ?? []))];
  }

  /** The list of the most members stays, and then the older one, so that a node which restarts with another list changes nothing. */
  ringChanged(): void {
    const hellos = [...this.members.hellos.values()];
    const count = ({ names }: Hello): number => hellos.filter((other) => sameList(other.names, names)).length;
    const [first] = hellos.toSorted((a, b) => count(b) - count(a) || b.namesAgeMs - a.namesAgeMs);
    if (!this.use(this.agreed ?? first!.names)) this.announce();
  }

  reported(): void {
    this.use(this.agreed ?? this.names.patterns);
  }

  private get agreed(): readonly string[] | undefined {
    const lists = [...this.members.reports.values()].map(({ wide }) => wide);
    return lists.every((list) => sameList(list, lists[0]!)) ? lists[0] : undefined;
  }

  private use(patterns: readonly string[]): boolean {
    const { names, context } = this;
    if (sameList(patterns, names.patterns)) return false;
    const before = new WideNames(names.patterns);
    names.set(patterns);
    this.since = context.clock.now();
    context.log.log('notice', `The wide groups of this ring are now: ${patterns.join(' ')}`);
    this.announce();
    this.changed(before);
    return true;
  }

  private announce(): void {
    this.host.announce(this.names.patterns);
  }
}

function sameList(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((pattern, at) => pattern === b[at]);
}
