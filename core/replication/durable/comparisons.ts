import { nodeList } from '../../base/node-list.js';
import type { DigestReader } from './digest.js';
import type { LocalCopy } from './local-copy.js';
import type { Checkpoint, Comparison, Member } from './messages.proto.js';
import { codeName } from './operations.js';

/** The first comparison of an epoch waits this long too, so that it does not compete with a failover. */
const MIN_INTERVAL_MS = 500;
/** The interval grows with the cost of a digest, so that digests take about 1 % of a CPU. */
const COST_PER_MS = 2500;
const STEP_PAUSE_MS = 10;

export interface ComparisonsOptions<S> {
  readonly copy: LocalCopy<S>;
  readonly reader: DigestReader<S>;
  readonly members: readonly Member[];
  send(comparison: Comparison): void;
  /** `difference` is undefined if all digests are equal. `outvotedBy`: the majority, if this node is not part of it. */
  compared(difference: string | undefined, outvotedBy?: readonly number[]): void;
}

/** Compares the states of an epoch's members. A request's place in the total order defines the entry at which all take a digest. */
export class Comparisons<S> {
  /** By node. Release 0.3 reports no code, and takes no part. */
  private readonly codes: Map<number, string>;
  private number = 0;
  /** Set while a comparison runs. */
  private digests: Map<number, number | undefined> | undefined;
  private own: Checkpoint | undefined;
  private dueAt: number;

  constructor(private readonly options: ComparisonsOptions<S>) {
    this.codes = new Map(options.members.flatMap(({ node, code }) => (code ? [[node, codeName(code)] as const] : [])));
    this.dueAt = options.copy.context.clock.now() + MIN_INTERVAL_MS;
  }

  /** Call it periodically while this node serves. */
  requestIfDue(): void {
    const { machine, context } = this.options.copy;
    if (!machine.isUsed || machine.applied === this.own?.index || context.clock.now() < this.dueAt) return;
    this.dueAt = Infinity;
    this.options.send({ number: this.number + 1, request: true });
  }

  /** @param isServing this node's log is the epoch's, and its state is not known to differ */
  receive({ number, request, digest }: Comparison, sender: number, isServing: boolean): void {
    if (request && number === this.number + 1) return this.begin(isServing);
    if (!request && this.digests?.set(sender, digest).size === this.codes.size) this.judge(this.digests);
  }

  close(): void {
    this.options.copy.machine.breakpoint = undefined;
    this.options.reader.cancel();
  }

  private begin(isServing: boolean): void {
    const { copy, reader } = this.options;
    const answer = (own: Checkpoint | undefined): void => {
      this.own = own;
      this.options.send({ number: this.number, request: false, ...(own && { digest: own.compared }) });
    };
    this.number++;
    this.digests = new Map();
    this.dueAt = Infinity;
    if (isServing) copy.machine.at(copy.log.lastIndex, () => reader.read(STEP_PAUSE_MS, answer));
    else answer(undefined);
  }

  private judge(digests: ReadonlyMap<number, number | undefined>): void {
    const { options, codes, own } = this;
    const { members, copy } = options;
    const { nodeId, clock } = copy.context;
    this.digests = undefined;
    this.dueAt = clock.now() + Math.max(MIN_INTERVAL_MS, (own?.cost ?? 0) / COST_PER_MS);
    if (own === undefined) return;
    const byDigest = new Map<number, number[]>();
    for (const node of codes.keys()) {
      const digest = digests.get(node);
      if (digest !== undefined) byDigest.set(digest, [...(byDigest.get(digest) ?? []), node]);
    }
    // Another version may serialize the same state differently, so its digest counts only where it equals one of this version.
    const groups = [...byDigest.values()].filter((nodes) => nodes.some((node) => codes.get(node) === own.code));
    const majority = groups.find((nodes) => 2 * nodes.length > members.length);
    const difference = `${groups.map(nodeList).join(' and ')} have different states at revision ${own.revision}`;
    if (majority?.includes(nodeId) === false) return options.compared(difference, majority);
    copy.replay.store(own);
    options.compared(groups.length > 1 && majority === undefined ? difference : undefined);
  }
}
