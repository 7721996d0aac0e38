import { counterStart, fillWith, lengthOf, nextNumber } from 'chorale/sdk/internal';
import {
  AisHandle,
  AisLibrary,
  B_01_01,
  HandleType,
  SaError,
  concat,
  daemonBindings,
  invalid,
  nameBytes,
  type CallOptions,
  type LibraryOptions,
  type Operation,
  type Outcome,
  type SaName,
  type SaTime,
  type Session,
} from 'chorale/sdk/library';
import { checkAttributes, type CreationAttributes } from './attributes.js';
import { CkptCheckpoint } from './ckpt-checkpoint.js';
import type { CkptSectionIteration } from './section-iteration.js';
import type { OpenReply, OpenRequest, WholeReply } from './messages.proto.js';
import {
  LONG_DATAGRAM_BYTES,
  LONG_REQUEST_BYTES,
  OpenFlags,
  Operations,
  PARTS_IN_FLIGHT,
  PART_BYTES,
  SERVICE,
  changed,
  replaced,
} from './protocol.js';
import { toWire } from './records.js';
import { checkOpenFlags } from './space.js';

export type { CreationAttributes } from './attributes.js';
export { CkptChanges } from './changes.js';
export type { ChangeBatch, ChangedSection } from './changes.js';
export { CkptCheckpoint } from './ckpt-checkpoint.js';
export type { CheckpointStatus, SectionCreationAttributes } from './ckpt-checkpoint.js';
export { CkptSectionIteration } from './section-iteration.js';
export type { SectionDescriptor } from './section-iteration.js';
export { CkptVectorError } from './vectors.js';
export type { ReadVectorElement, SectionId, WriteVectorElement, WriteVectorInput } from './vectors.js';
export {
  CreationFlags,
  OpenFlags,
  SA_CKPT_DEFAULT_SECTION_ID,
  SA_CKPT_GENERATED_SECTION_ID,
  SectionState,
  SectionsChosen,
} from './protocol.js';

/** SaCkptCallbacksT. `error` is undefined for SA_AIS_OK. */
export interface CkptCallbacks {
  /** saCkptCheckpointOpenCallback. */
  checkpointOpen(invocation: bigint, checkpoint: CkptCheckpoint | undefined, error: SaError | undefined): void;
  /** saCkptCheckpointSynchronizeCallback. */
  checkpointSynchronize(invocation: bigint, error: SaError | undefined): void;
  /** A Chorale extension: a partition merge replaced the checkpoint's content with that of another partition. */
  contentReplaced(checkpoint: CkptCheckpoint): void;
}

const CHECKPOINT = new HandleType<CkptCheckpoint>('checkpoint');
const ITERATION = new HandleType<CkptSectionIteration>('section iteration');

/** The Checkpoint Service library, B.01.01. `initialize` returns handles. */
export class CkptLibrary extends AisLibrary<CkptCallbacks, Ckpt> {
  /** Selects a local daemon by `{ instance: 'a' }` or `{ path }`, like `connect`; without options, the default daemon. */
  constructor(options: LibraryOptions = {}) {
    super(
      { service: SERVICE.name, versions: [B_01_01], create: (session) => new Ckpt(session) },
      daemonBindings(options),
    );
  }
}

/** The operations that can undo the work of a lock's next holder. */
const OVERWRITING: ReadonlySet<number> = new Set(
  (['write', 'writeActive', 'overwrite', 'overwriteActive', 'sectionDelete', 'expirationSet', 'unlink'] as const).map(
    (name) => Operations[name].id,
  ),
);

/** A handle of the Checkpoint library (SaCkptHandleT). Methods reject with an SaError. */
export class Ckpt extends AisHandle<CkptCallbacks> {
  /** @internal A longer request is sent in parts. */
  readonly longRequestBytes: number;
  private lastNumber: number;
  readonly #iterations = new Set<number>();
  private readonly opened = new Map<number, CkptCheckpoint>();
  /** The program's LCK handles, until they have confirmed their locks. From then on, the node refuses a write after a loss. */
  #unconfirmed: CkptLibrary['lockHolders'] | undefined;

  constructor(session: Session<CkptCallbacks>) {
    super(session);
    this.longRequestBytes = session.connection.hasDatagrams === false ? LONG_REQUEST_BYTES : LONG_DATAGRAM_BYTES;
    this.#unconfirmed = session.library.lockHolders;
    this.lastNumber = counterStart(session.library.bindings);
    this.onNotice(changed, ({ handle }) => this.opened.get(handle)?.changes?.wake());
    this.onNotice(replaced, ({ handle }) => {
      const checkpoint = this.opened.get(handle);
      const { contentReplaced } = this.callbacks;
      if (checkpoint === undefined || !contentReplaced) return;
      this.queue(() => contentReplaced(checkpoint), { valid: () => checkpoint.isOpen });
    });
  }

  /**
   * saCkptCheckpointOpen. Pass attributes if and only if OpenFlags.CREATE is set. ERR_BAD_FLAGS, ERR_INVALID_PARAM; ERR_NOT_EXIST
   * without CREATE; ERR_EXIST if the checkpoint has other attributes (the retention duration may differ); ERR_NO_SPACE, ERR_TIMEOUT.
   */
  async checkpointOpen(
    name: SaName,
    creationAttributes: CreationAttributes | null,
    openFlags: number,
    timeout: SaTime,
  ): Promise<CkptCheckpoint> {
    const request = this.openRequest(name, creationAttributes, openFlags);
    let checkpoint: CkptCheckpoint | undefined;
    await this.call(Operations.open, request, {
      timeout,
      arrived: (reply) => {
        checkpoint = this.hasOpened(request, reply);
      },
      late: () => void this.insist(Operations.close, { handle: request.handle }),
    });
    return checkpoint!;
  }

  /** saCkptCheckpointOpenAsync: the callback receives the checkpoint. Throws for invalid arguments, and ERR_INIT without the callback. */
  checkpointOpenAsync(
    invocation: bigint,
    name: SaName,
    creationAttributes: CreationAttributes | null,
    openFlags: number,
  ): void {
    const request = this.openRequest(name, creationAttributes, openFlags);
    const callback = this.needed('checkpointOpen');
    this.start(Operations.open, request, ({ error, reply }) => {
      const checkpoint = reply && this.hasOpened(request, reply);
      this.queue(() => callback(invocation, checkpoint, error));
    });
  }

  /** saCkptCheckpointUnlink: frees the name; open handles remain valid. ERR_INVALID_PARAM, ERR_NOT_EXIST. */
  async checkpointUnlink(name: SaName): Promise<void> {
    await this.request(Operations.unlink, { name: checkedName(name) });
  }

  /** The checkpoint with this handle. Throws ERR_BAD_HANDLE. */
  checkpoint(handle: bigint): CkptCheckpoint {
    this.check();
    return this.handles.get(CHECKPOINT, handle);
  }

  /** The iteration with this handle. Throws ERR_BAD_HANDLE. */
  iteration(handle: bigint): CkptSectionIteration {
    this.check();
    return this.handles.get(ITERATION, handle);
  }

  /** @internal Sends a request, in parts if its size `bytes` exceeds one message. */
  request<Q, R>(operation: Operation<Q, R>, request: Q, bytes = 0, options?: CallOptions<R>): Promise<R> {
    const confirming = this.#unconfirmed && OVERWRITING.has(operation.id) ? this.#confirmLocks() : undefined;
    if (confirming !== undefined) {
      // The program may change its buffers as soon as the call has returned its promise.
      const copy = operation.request.decode(operation.request.encode(request));
      return confirming.then(() => this.request(operation, copy, bytes, options));
    }
    return bytes <= this.longRequestBytes
      ? this.call(operation, request, options)
      : this.#requestInParts(operation, request);
  }

  /** Returns nothing if the answer is yes at once, so that the write keeps its place among the program's calls. */
  #confirmLocks(): Promise<void> | undefined {
    const answers = Array.from(this.#unconfirmed!, (holder) => holder.confirm());
    if (answers.every((answer) => answer === true)) return void (this.#unconfirmed = undefined);
    return Promise.all(answers).then((areHeld) => {
      if (areHeld.includes(false))
        throw new SaError('ERR_LIBRARY', 'this process has lost a lock; finalize its LCK handle, and lock again');
    });
  }

  async #requestInParts<Q, R>(operation: Operation<Q, R>, request: Q): Promise<R> {
    // The program may change its buffers as soon as the call has returned its promise.
    const body = joinedInSpare(operation.request.parts!(request));
    // Members tell a read from a change by `WholeRequest.operation`.
    const isChecked = operation.id !== Operations.read.id;
    const { reply } = await this.#transfer(operation.id, body, isChecked).catch((thrown: SaError) => {
      // A member that cannot check the length refuses the request in this way, and so all others do.
      if (!isChecked || thrown.spec !== 'SA_AIS_ERR_INVALID_PARAM') throw thrown;
      return this.#transfer(operation.id, body, false);
    });
    spare = new WeakRef(body.buffer);
    return operation.reply.decode(reply);
  }

  /** If the members check the body's length, the request that executes it need not wait for the replies to its parts. */
  async #transfer(operation: number, body: Uint8Array, isChecked: boolean): Promise<WholeReply> {
    const [transfer, size] = [this.number(), body.length];
    const parts = Array.from({ length: Math.ceil(size / PART_BYTES) }, (_, at) => ({
      transfer,
      data: body.subarray(at * PART_BYTES, (at + 1) * PART_BYTES),
      size,
    }));
    // No long request has this operation, so the service discards the parts that it has.
    const discard = { transfer, operation: Operations.whole.id };
    const whole = isChecked ? { ...discard, checked: { operation, size } } : { transfer, operation };
    try {
      const { answered } = await this.sendEach(Operations.part, parts, PARTS_IN_FLIGHT);
      if (!isChecked) await answered;
      return (await Promise.all([answered, this.call(Operations.whole, whole)]))[1];
    } catch (thrown) {
      await this.insist(Operations.whole, discard);
      throw thrown;
    }
  }

  /** @internal */
  synchronizeAsync(checkpoint: CkptCheckpoint, invocation: bigint): void {
    const callback = this.needed('checkpointSynchronize');
    checkpoint.checkSynchronize();
    this.start(Operations.synchronize, { handle: checkpoint.number }, ({ error }: Outcome<unknown>) => {
      this.queue(() => callback(invocation, error), { valid: () => checkpoint.isOpen });
    });
  }

  /** @internal Invalidates the handle at once, then informs the service. */
  async closeCheckpoint(checkpoint: CkptCheckpoint): Promise<void> {
    this.check();
    this.opened.delete(checkpoint.number);
    this.closed(checkpoint.handle);
    await this.call(Operations.close, { handle: checkpoint.number });
  }

  /** @internal */
  beginIteration(iteration: CkptSectionIteration): bigint {
    this.#iterations.add(iteration.number);
    return this.open(ITERATION, iteration, () => iteration.ended());
  }

  /** @internal */
  endIteration(iteration: CkptSectionIteration): void {
    this.#iterations.delete(iteration.number);
    this.closed(iteration.handle);
  }

  /** @internal The next number for a handle, iteration or transfer. */
  number(): number {
    const has = (number: number): boolean => this.opened.has(number) || this.#iterations.has(number);
    return (this.lastNumber = nextNumber(this.lastNumber, { has }));
  }

  private openRequest(name: SaName, attributes: CreationAttributes | null, flags: number): OpenRequest {
    const bytes = checkedName(name);
    checkOpenFlags(flags);
    const isCreate = (flags & OpenFlags.CREATE) !== 0;
    if (isCreate !== (typeof attributes === 'object' && attributes !== null)) {
      throw invalid('pass creation attributes with CREATE, and null without it');
    }
    if (attributes !== null) checkAttributes(attributes);
    this.check();
    const request = { handle: this.number(), name: bytes, flags, track: false };
    return attributes === null ? request : { ...request, attributes: toWire(attributes) };
  }

  private hasOpened({ handle: number, flags }: OpenRequest, { creationFlags }: OpenReply): CkptCheckpoint {
    const checkpoint = new CkptCheckpoint(this, number, flags, creationFlags);
    const ended = (): void => {
      this.opened.delete(number);
      checkpoint.ended();
    };
    checkpoint.registered(this.open(CHECKPOINT, checkpoint, ended));
    this.opened.set(number, checkpoint);
    return checkpoint;
  }
}

/** The memory of the last long request. V8 would answer a new buffer of several megabytes with a full collection. */
let spare: WeakRef<ArrayBuffer> | undefined;

function joinedInSpare(parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const length = lengthOf(parts);
  const kept = spare?.deref();
  spare = undefined;
  return kept === undefined || kept.byteLength < length
    ? concat(parts)
    : fillWith(new Uint8Array(kept, 0, length), parts);
}

function checkedName(name: SaName): Uint8Array {
  const bytes = nameBytes(name);
  if (bytes.length === 0) throw invalid('the checkpoint name must not be empty');
  return bytes;
}
