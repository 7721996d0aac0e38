import {
  AisHandle,
  AisLibrary,
  B_01_01,
  ReplicatedEngine,
  SA_TIME_END,
  jsonCodec,
  local,
  ordered,
  type Activation,
  type Branch,
  type Configuration,
  type LibraryBindings,
  type OwnerId,
  type PluginContext,
} from 'chorale/sdk';
import { MalformedMessage } from '../../../core/base/message-view.js';
import type { Steps } from '../../../core/base/turns.js';
import { OPERATION_BYTES, OperationField } from '../../../core/replication/engine-wire.js';

export const SERVICE = { id: 60, name: 'cells' } as const;

export interface Change {
  /** Names the call, and its deadline. */
  readonly key: string;
  readonly ttl?: number;
  readonly padding?: string;
}

const change = ordered(0, jsonCodec<Change>(), jsonCodec<number>(), { safe: true });
const malformed = ordered(2, jsonCodec<null>(), jsonCodec<null>());
const count = local(1, jsonCodec<null>(), jsonCodec<number>());

export interface Cells {
  /** The number of changes, and a hash of everything that has happened, in its order. */
  readonly head: Uint32Array;
  readonly cells: Uint8Array[];
}

export interface CellsObserver {
  changed(change: Change, node: number): void;
  expired(key: string, node: number): void;
}

/** A service as released versions require it: its snapshot yields views of memory that every change overwrites. */
export class CellsEngine extends ReplicatedEngine<Cells> {
  declare state: Cells;
  /** As the Checkpoint Service does, it attributes changes to the configuration in which they were delivered. */
  private configuration = '';
  private readonly run: number;

  constructor(
    context: PluginContext,
    private readonly observer: CellsObserver,
    readonly defersMessages: boolean,
  ) {
    // The base class keeps its run to itself, and draws it first.
    const draws: number[] = [];
    const entropy = { below: (limit: number) => draws[draws.push(context.entropy.below(limit)) - 1]! };
    const watched = { ...context, entropy };
    super(watched, { ...SERVICE, requireQuorum: false, safe: false }, emptyCells());
    this.run = 1 + draws[0]!;
    this.serveInSteps(change, (request, { sequence }) => this.change(request, sequence));
    this.serve(malformed, () => {
      throw new MalformedMessage('on purpose');
    });
    this.serveLocal(count, () => this.state.head[0]!);
  }

  /** A change of the node itself, as the ring carries it. */
  changeMessage(request: Change): Uint8Array {
    const header = Buffer.alloc(OPERATION_BYTES);
    header.writeUInt32LE(this.run, OperationField.RUN);
    return Buffer.concat([header, change.request.encode(request)]);
  }

  /** Sends an operation that the handlers of all nodes find malformed. */
  sendMalformed(): void {
    this.command(malformed, null);
  }

  configurationChanged({ kind, members }: Configuration): void {
    this.configuration = `${kind} ${members.join()}`;
  }

  protected stage(): Cells {
    return emptyCells();
  }

  protected *snapshot({ head, cells }: Cells): Iterable<Uint8Array> {
    yield* cells;
    yield new Uint8Array(head.buffer);
  }

  protected load({ head, cells }: Cells, record: Uint8Array): void {
    if (record.length === head.byteLength) new Uint8Array(head.buffer).set(record);
    else cells.push(new Uint8Array(record));
  }

  protected merge(branches: readonly Branch<Cells>[]): Cells {
    return branches[0]!.state;
  }

  protected ownersGone(_isGone: (owner: OwnerId) => boolean, outOfReach: boolean): void {
    if (!outOfReach) this.note('a client has gone');
  }

  protected override activated({ participants }: Activation): void {
    this.note(`activated with ${[...participants.keys()].join()}`);
  }

  protected override expired(key: string, sequence: number): void {
    this.note(`${key} expired at ${sequence}`);
    this.observer.expired(key, this.nodeId);
  }

  private *change(request: Change, sequence: number): Steps<number> {
    const { head, cells } = this.state;
    const before = head[0]!;
    yield;
    this.note(`${request.key} at ${sequence} in ${this.configuration} of ${[...this.participants.keys()].join()}`);
    yield;
    const cell = cells[head[1]! % cells.length];
    if (cell !== undefined) cell[head[1]! % cell.length]!++;
    if (request.ttl !== undefined) this.expiries.start(request.key, request.ttl, sequence);
    this.observer.changed(request, this.nodeId);
    return (head[0] = before + 1);
  }

  /** An empty state stays empty, as that of a node that has started alone. */
  private note(event: string): void {
    const { head, cells } = this.state;
    if (cells.length === 0) return;
    for (let at = 0; at < event.length; at++) head[1] = Math.imul(head[1]! ^ event.charCodeAt(at), 0x0100_0193);
  }
}

function emptyCells(): Cells {
  return { head: new Uint32Array(2), cells: [] };
}

export class CellsClient extends AisHandle<object> {
  static open(bindings: LibraryBindings): Promise<CellsClient> {
    return new CellsLibrary(bindings).initialize({}, B_01_01);
  }

  /** Resolves with the number of changes so far. */
  change(request: Change): Promise<number> {
    return this.call(change, request, { timeout: SA_TIME_END });
  }

  count(): Promise<number> {
    return this.call(count, null, { timeout: SA_TIME_END });
  }
}

class CellsLibrary extends AisLibrary<object, CellsClient> {
  constructor(bindings: LibraryBindings) {
    super({ service: SERVICE.name, versions: [B_01_01], create: (session) => new CellsClient(session) }, bindings);
  }
}
