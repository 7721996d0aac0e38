import { concat, u32At } from '../base/bytes.js';
import { messageOf } from '../base/errors.js';
import { Guarantee } from '../base/ring.js';
import type { PluginMachine } from '../host/contract/plugin-machine.js';
import { SaError } from '../client/protocol/ais/error.js';
import type { Operation } from '../client/protocol/operations.js';
import { refusalOf, type OrderedContext } from './engine-types.js';
import { OPERATION_BYTES, OperationField, operationOf, timeOf } from './engine-wire.js';
import type { EnginePort, ReplicationMode } from './mode.js';
import { OwnerNames, type OwnerId } from './owner.js';

interface OrderedHandler {
  readonly guarantee: Guarantee;
  apply(request: Uint8Array, context: OrderedContext): void;
}

type Sent = Pick<Operation<unknown, unknown>, 'id' | 'safe'>;

/** Multicasts the ordered operations of one engine, and calls their handlers when they are delivered. */
export class OrderedOperations {
  private readonly handlers: (OrderedHandler | undefined)[] = [];
  private readonly ownerNames = new OwnerNames();
  private readonly header = new Uint8Array(OPERATION_BYTES);
  private readonly headerData = new DataView(this.header.buffer);

  constructor(
    private readonly engine: Pick<EnginePort<unknown>, 'name' | 'run' | 'clients'>,
    private readonly mode: ReplicationMode,
    private readonly machine: PluginMachine,
    private readonly isSafeByDefault: boolean,
  ) {}

  serve(operation: Sent, apply: OrderedHandler['apply']): void {
    this.mode.served?.(operation.id);
    this.handlers[operation.id] = { guarantee: this.guaranteeFor(operation), apply };
  }

  /** Undefined if no handler has this id. */
  guaranteeOf(operation: number): Guarantee | undefined {
    return this.handlers[operation]?.guarantee;
  }

  /** Sends a local client's call. Returns false if the ring is busy. */
  submit(operation: Sent, call: number, owner: OwnerId, body: Uint8Array): boolean {
    this.writeHeader(operation.id, call, this.engine.clients.byOwner.get(owner)!.id);
    return this.mode.submit([this.header, body], this.guaranteeFor(operation), owner, call);
  }

  /** Sends an operation of the node itself, as soon as possible. */
  originate(operation: Sent, body: readonly Uint8Array[]): void {
    this.writeHeader(operation.id, 0, 0);
    this.mode.originate('OPERATION', concat([this.header, ...body]), this.guaranteeFor(operation));
  }

  execute(message: Uint8Array, sender: number, sequence: number): void {
    const handler = this.handlers[operationOf(message)]!;
    const call = u32At(message, OperationField.CALL);
    const run = u32At(message, OperationField.RUN);
    const owner = this.ownerNames.of(sender, run, u32At(message, OperationField.CONNECTION));
    const time = timeOf(message);
    const context = { owner, call, node: sender, time, sequence, revision: sequence };
    try {
      handler.apply(message.subarray(OPERATION_BYTES), context);
    } catch (thrown) {
      if (this.failsOnlyCall(operationOf(message), context, thrown)) return;
      this.engine.clients.fail(context, refusalOf(thrown));
      if (!(thrown instanceof SaError) && this.mode.dropsMalformed) throw thrown;
    }
  }

  /** Refuses the call and returns true, if the exception is a bug that the engine survives. */
  failsOnlyCall(operation: number, context: OrderedContext, thrown: unknown): boolean {
    if (thrown instanceof SaError || this.mode.survives?.(operation, context.sequence, thrown) !== true) return false;
    const { name, clients } = this.engine;
    const cause = `the handler of operation ${operation} of service ${name} has thrown: ${messageOf(thrown).slice(0, 300)}`;
    clients.refuse(context, 'ERR_FAILED_OPERATION', cause);
    return true;
  }

  /** A client of that node has gone. */
  forget(node: number, connection: number): void {
    this.ownerNames.forget(node, connection);
  }

  private guaranteeFor({ safe = this.isSafeByDefault }: Sent): Guarantee {
    return safe ? Guarantee.SAFE : Guarantee.AGREED;
  }

  private writeHeader(operation: number, call: number, connection: number): void {
    const data = this.headerData;
    data.setUint32(OperationField.ID, operation, true);
    data.setUint32(OperationField.CALL, call, true);
    data.setUint32(OperationField.CONNECTION, connection, true);
    data.setUint32(OperationField.RUN, this.engine.run, true);
    data.setBigInt64(OperationField.TIME, this.machine.epochNs(), true);
  }
}
