import { u32At } from '../../base/bytes.js';
import { messageOf } from '../../base/errors.js';
import type { MessageView } from '../../base/message-view.js';
import { nodeList, withName, type NodeNames } from '../../base/node-list.js';
import type { EntryFailures } from '../../host/contract/durability.js';
import type { QuorumView } from '../../host/contract/plugin.js';
import { bodyOf } from '../../client/protocol/packet.js';
import { OperationField, operationOf } from '../engine-wire.js';
import { ownerId } from '../owner.js';
import type { Position } from '../storage/durable-log.js';
import { CallFailure } from './call-failure.js';
import type { Skip } from './messages.proto.js';
import { ENTRY_HEADER_BYTES, EntryField, EntryKind, Fn, comparePositions, decodeReport, type Report } from './wire.js';

/** A snapshot follows each skip, so only members that are behind need the earlier ones. */
const MAX_SKIPPED = 64;

/** The entry whose handler has thrown, and those that the operator has chosen to skip. Each engine inherits them from the last. */
export class FailedEntries implements EntryFailures {
  skipped: Skip[] = [];
  failed: { readonly skip: Skip; readonly revision: number; readonly isStart: boolean } | undefined;
  /** The state is about to be replaced, so its handlers' exceptions are ignored. */
  isDiscarding = false;
  /** The nodes on which the failed entry has succeeded. */
  private readonly appliedBy = new Set<number>();

  constructor(
    private readonly service: string,
    private readonly quorum: QuorumView,
    private readonly names: NodeNames,
  ) {}

  get remedy(): string | undefined {
    const { service, failed, appliedBy } = this;
    if (failed === undefined) return undefined;
    const correct = `install a plugin that can apply it and run "chorale plugin restart ${service} --fresh"`;
    if (appliedBy.size > 0)
      return `${correct}, or take the state of ${nodeList([...appliedBy], this.names)}: chorale plugin repair ${service}`;
    return failed.isStart ? correct : `${correct}, or skip it: chorale plugin skip ${service} ${failed.revision}`;
  }

  inherit(previous: EntryFailures): void {
    ({ skipped: this.skipped, failed: this.failed, isDiscarding: this.isDiscarding } = previous as FailedEntries);
  }

  /** Notes the failure, and returns the error that isolates the engine. */
  fail(entry: Uint8Array, position: Position, revision: number, thrown: unknown): Error {
    const { call, message, cause } =
      thrown instanceof CallFailure ? thrown : new CallFailure(0, nameOf(entry, this.names), thrown);
    this.failed = { skip: { ...position, call }, revision, isStart: u32At(entry, EntryField.KIND) === EntryKind.START };
    this.appliedBy.clear();
    const error = new Error(messageOf(cause), { cause });
    return Object.assign(error, { name: 'EntryFailure', entry: `revision ${revision}, ${message}` });
  }

  /** Whether this call of an entry is skipped. Call 0 is the whole entry. */
  has(epoch: number, index: number, call: number): boolean {
    for (const skip of this.skipped)
      if (skip.index === index && skip.epoch === epoch && skip.call === call) return true;
    return false;
  }

  adopt(skips: readonly Skip[]): void {
    const added = skips.filter(({ epoch, index, call }) => !this.has(epoch, index, call));
    this.skipped = [...this.skipped, ...added].sort(comparePositions).slice(-MAX_SKIPPED);
  }

  skip(revision: number): string | undefined {
    const { failed, appliedBy } = this;
    if (failed === undefined) return 'no entry has failed on this node; use a node whose status names one';
    if (failed.revision !== revision) return `the entry that has failed is revision ${failed.revision}`;
    if (failed.isStart) return `it is a membership change; ${this.remedy!}`;
    if (appliedBy.size > 0) return `it has taken effect on ${nodeList([...appliedBy], this.names)}; ${this.remedy!}`;
    if (!this.quorum.quorate)
      return 'this node has no quorum, and the others may have applied it; reconnect them first';
    this.adopt([failed.skip]);
    return undefined;
  }

  discardState(): string | undefined {
    this.isDiscarding = this.appliedBy.size > 0;
    if (this.isDiscarding) return undefined;
    if (this.failed === undefined) return `it has failed; first run: chorale plugin restart ${this.service}`;
    return `no other node has applied revision ${this.failed.revision}; ${this.remedy!}`;
  }

  observe(fn: number, message: MessageView): boolean {
    return fn === Fn.REPORT && this.onReport(decodeReport(bodyOf(message)));
  }

  /** Returns true if the member skips the failed entry. */
  onReport({ member, skipped, committed, applied = committed }: Report): boolean {
    if (this.failed === undefined) return false;
    const { epoch, index, call } = this.failed.skip;
    this.adopt(skipped.filter((skip) => skip.index >= index));
    if (applied >= index) this.appliedBy.add(member.node);
    return this.has(epoch, index, call);
  }
}

function nameOf(entry: Uint8Array, names: NodeNames): string {
  const [kind, node] = [u32At(entry, EntryField.KIND), u32At(entry, EntryField.NODE)];
  if (kind === EntryKind.START) return 'a membership change';
  if (kind === EntryKind.EXPIRED) return 'an expiry';
  if (kind !== EntryKind.OPERATION) return `the end of a client on node ${withName(node, names)}`;
  const body = entry.subarray(ENTRY_HEADER_BYTES);
  const connection = u32At(body, OperationField.CONNECTION);
  const client =
    connection === 0 ? 'the engine' : `client ${ownerId(node, u32At(body, OperationField.RUN), connection)}`;
  return `operation ${operationOf(body)} of ${client} on node ${withName(node, names)}`;
}
