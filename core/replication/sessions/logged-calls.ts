import { rethrowViolation } from '../../base/invariant.js';
import { withName, type NodeNames } from '../../base/node-list.js';
import { recordedOperation } from '../../migrations/log-rules/recorded-texts.js';
import { FIRST_PART_ID } from '../../client/protocol/rpc.js';
import { ClusterError } from '../../client/protocol/sessions.js';
import type { Call } from '../../client/protocol/sessions.proto.js';
import { CallFailure } from '../durable/call-failure.js';
import type { DurableMode } from '../durable/mode.js';
import { failureOf, unknownOperation } from './client-end.js';
import type { Result } from './messages.proto.js';
import type { ChangeContext, CommandContext } from './part.js';
import type { Parts, SessionState } from './parts.js';

/**
 * A change that some node lacks keeps its place among the client's numbered calls, with this added to its id. No node serves that
 * operation, so all releases record the same error, which names the id.
 */
const UNSUPPORTED = 2 ** 31;
const decoder = new TextDecoder();

/** One entry of the log holds many calls. This class refuses, names and skips a single one, as the replica does for a whole entry. */
export class LoggedCalls {
  /** The index of the entry that is being applied, and the number of its changes so far. */
  private index = 0;
  private count = 0;

  constructor(
    private readonly mode: DurableMode<SessionState>,
    private readonly parts: Parts,
    private readonly nodeId: number,
    private readonly names: NodeNames,
  ) {}

  /** The call as it may be logged. */
  supported(call: Call): Call {
    const { operation } = call;
    if (operation < FIRST_PART_ID || operation >= UNSUPPORTED || this.refusal(operation) === undefined) return call;
    return { ...call, operation: UNSUPPORTED + operation, body: new Uint8Array(0) };
  }

  admitsCommand(operation: number): boolean {
    const refusal = this.mode.operations.refusal('calls', operation);
    if (refusal !== undefined) this.mode.dropped(refusal);
    return refusal === undefined;
  }

  /** The result of a change as its client gets it. */
  explained(result: Result): Result {
    if (result.error !== 'NOT_SUPPORTED') return result;
    const operation = recordedOperation(decoder.decode(result.body)) - UNSUPPORTED;
    if (operation < 0) return result;
    const text = this.refusal(operation) ?? `a node lacked operation ${operation} during an upgrade: try again`;
    return failureOf(new ClusterError('NOT_SUPPORTED', text));
  }

  change(operation: number, body: Uint8Array, context: ChangeContext): Uint8Array {
    const { currentEntry, applied } = this.mode.replica;
    this.count = this.index === applied ? this.count + 1 : 1;
    this.index = applied;
    if (currentEntry.skips(this.count))
      throw new ClusterError('SKIPPED', 'the service failed on this change, and the operator has skipped it');
    try {
      this.checkKnown(operation, context);
      const reply = this.parts.change(operation, body, context);
      currentEntry.replied(reply);
      return reply;
    } catch (thrown) {
      rethrowViolation(thrown);
      if (thrown instanceof ClusterError || (thrown instanceof Error && thrown.name === 'MalformedMessage'))
        throw thrown;
      const { program, pid, node, satellite } = context.session;
      const client = `${program || 'a client'} (pid ${pid}) on node ${withName(satellite || node, this.names)}`;
      throw new CallFailure(this.count, `operation ${operation} of ${client}`, thrown);
    }
  }

  command(operation: number, body: Uint8Array, context: CommandContext): void {
    try {
      this.checkKnown(operation, context);
      this.parts.command(operation, body, context);
    } catch (thrown) {
      rethrowViolation(thrown);
      throw new CallFailure(
        0,
        `operation ${operation} of the engine on node ${withName(context.node, this.names)}`,
        thrown,
      );
    }
  }

  private refusal(operation: number): string | undefined {
    const { operations } = this.mode;
    if (operations.own.calls.includes(operation)) return operations.refusal('calls', operation);
    return `${unknownOperation(operation).message} or the plugin on node ${this.nodeId}`;
  }

  /** After a downgrade, refusing an operation that the others have applied would make this node's state differ. */
  private checkKnown(operation: number, { node }: CommandContext): void {
    if (this.mode.operations.isOnlyOn(node, operation))
      throw new Error('this version does not know the operation; upgrade this node');
  }
}
