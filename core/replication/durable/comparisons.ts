import { COST_PER_MS, STEP_PAUSE_MS } from '../comparison/digest-steps.js';
import { verdictOf, type Verdict } from '../comparison/verdict.js';
import type { DigestReader } from './digest.js';
import type { LocalCopy } from './local-copy.js';
import type { Checkpoint, Comparison, Member } from './messages.proto.js';
import { codeName } from './operations.js';

/** The first comparison of an epoch waits this long too, so that it does not compete with a failover. */
const MIN_INTERVAL_MS = 500;

export interface ComparisonsOptions<S> {
  readonly copy: LocalCopy<S>;
  readonly reader: DigestReader<S>;
  readonly members: readonly Member[];
  send(comparison: Comparison): void;
  /** Called if this node has taken part. */
  compared(verdict: Verdict, own: Checkpoint): void;
}

/** Compares the states of an epoch's members. A request's place in the total order defines the entry at which all take a digest. */
export class Comparisons<S> {
  /** By node. */
  private readonly codes: Map<number, string>;
  private number = 0;
  /** Set while a comparison runs. */
  private answers: Map<number, Comparison> | undefined;
  private own: Checkpoint | undefined;
  private dueAt: number;

  constructor(private readonly options: ComparisonsOptions<S>) {
    this.codes = new Map(options.members.map(({ node, code }) => [node, codeName(code!)]));
    this.dueAt = options.copy.context.clock.now() + MIN_INTERVAL_MS;
  }

  /** Call it periodically while this node takes part. */
  requestIfDue(): void {
    const { machine, metadata, context } = this.options.copy;
    const isNeeded = machine.isUsed || metadata.dispute !== undefined;
    if (!isNeeded || machine.applied === this.own?.index || context.clock.now() < this.dueAt) return;
    this.dueAt = Infinity;
    this.options.send({ number: this.number + 1, request: true });
  }

  /** @param takesPart this node's log is the epoch's, and its state is not known to be wrong */
  receive(comparison: Comparison, sender: number, takesPart: boolean): void {
    const { number, request } = comparison;
    if (request && number === this.number + 1) return this.begin(takesPart);
    if (!request && this.answers?.set(sender, comparison).size === this.codes.size) this.judge(this.answers);
  }

  close(): void {
    this.options.copy.machine.breakpoint = undefined;
    this.options.reader.cancel();
  }

  private begin(takesPart: boolean): void {
    const { copy, reader } = this.options;
    const answer = (own: Checkpoint | undefined): void => {
      this.own = own;
      const result = own && { digest: own.compared, ...(copy.metadata.isCopy === true && { isCopy: true }) };
      this.options.send({ number: this.number, request: false, ...result });
    };
    this.number++;
    this.answers = new Map();
    this.dueAt = Infinity;
    if (takesPart) copy.machine.at(copy.log.lastIndex, () => reader.read(STEP_PAUSE_MS, answer));
    else answer(undefined);
  }

  private judge(received: ReadonlyMap<number, Comparison>): void {
    const { options, codes, own } = this;
    const { members, copy } = options;
    const { clock } = copy.context;
    this.answers = undefined;
    this.dueAt = clock.now() + Math.max(MIN_INTERVAL_MS, (own?.cost ?? 0) / COST_PER_MS);
    if (own === undefined) return;
    const answers = [...codes].map(([node, code]) => {
      const { digest, isCopy = false } = received.get(node) ?? {};
      return { node, code, digest, isCopy };
    });
    const electorate = new Set([...members.map(({ node }) => node), ...(copy.metadata.dispute?.rivals ?? [])]);
    options.compared(verdictOf(answers, own.code, electorate.size), own);
  }
}
