import {
  SA_TIME_END,
  SaError,
  SaErrorCode,
  badHandle,
  byteView,
  invalid,
  isTime,
  toBytes,
  type Bytes,
  type SaTime,
} from 'chorale/sdk/library';
import { checkRetention, type CreationAttributes } from './attributes.js';
import { CkptChanges } from './changes.js';
import type { Ckpt } from './client.js';
import { fillingOf, type Filling } from './filling.js';
import type { ReadReply } from './messages.proto.js';
import { CreationFlags, ELEMENT_BYTES, OpenFlags, Operations, SectionsChosen } from './protocol.js';
import { fromWire } from './records.js';
import { CkptSectionIteration } from './section-iteration.js';
import {
  CkptVectorError,
  readElements,
  sectionIdBytes,
  writeElements,
  type ReadVectorElement,
  type SectionId,
  type WriteVectorInput,
} from './vectors.js';

/** SaCkptCheckpointDescriptorT. */
export interface CheckpointStatus {
  /** With the current retention duration. */
  readonly checkpointCreationAttributes: CreationAttributes;
  readonly numberOfSections: number;
  /** Total size of all sections in bytes. */
  readonly memoryUsed: number;
}

/** SaCkptSectionCreationAttributesT. */
export interface SectionCreationAttributes {
  /** With SA_CKPT_GENERATED_SECTION_ID, the service generates the id. */
  readonly sectionId: SectionId;
  /** An absolute time. Defaults to SA_TIME_END (never). */
  readonly expirationTime?: SaTime;
}

/** A checkpoint that a library handle has open (SaCkptCheckpointHandleT). Methods reject with an SaError. */
export class CkptCheckpoint {
  /** @internal The open iterations. */
  readonly iterations = new Set<CkptSectionIteration>();
  /** @internal The tracking, while it lasts. */
  changes: CkptChanges | undefined;
  /** @internal How many changes were begun through this handle. */
  changeCount = 0;
  private open = true;
  private id = 0n;

  constructor(
    private readonly ckpt: Ckpt,
    /** @internal Identifies the checkpoint handle to the service. */
    readonly number: number,
    private readonly openFlags: number,
    private readonly creationFlags: number,
    // oxlint-disable-next-line no-unused-vars -- the interface of 0.7.0 has this parameter
    _canTrack = false,
  ) {}

  /** The handle value, unique within the library. */
  get handle(): bigint {
    return this.id;
  }

  get isOpen(): boolean {
    return this.open;
  }

  /** saCkptCheckpointClose: also finalizes the iterations. ERR_BAD_HANDLE. */
  async close(): Promise<void> {
    this.check();
    this.open = false;
    for (const iteration of this.iterations) iteration.end();
    this.changes?.end();
    await this.ckpt.closeCheckpoint(this);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.open) await this.close();
  }

  /** saCkptCheckpointRetentionDurationSet: applies cluster-wide. ERR_INVALID_PARAM; ERR_BAD_OPERATION once the checkpoint is unlinked. */
  async retentionDurationSet(retentionDuration: SaTime): Promise<void> {
    checkRetention(retentionDuration);
    this.check();
    await this.ckpt.request(Operations.retentionSet, { handle: this.number, duration: retentionDuration });
  }

  /** saCkptActiveReplicaSet: makes the local replica active. ERR_ACCESS without WRITE; ERR_BAD_OPERATION. */
  async activeReplicaSet(): Promise<void> {
    this.check(OpenFlags.WRITE);
    await this.ckpt.request(Operations.activeSet, { handle: this.number });
  }

  /** saCkptCheckpointStatusGet. This and all following calls fail with ERR_NOT_EXIST without an active replica. */
  async statusGet(): Promise<CheckpointStatus> {
    this.check();
    const { attributes, sections, memoryUsed } = await this.ckpt.request(Operations.status, { handle: this.number });
    if (attributes === undefined) throw new SaError('ERR_LIBRARY', 'the service sent a status without attributes');
    return { checkpointCreationAttributes: fromWire(attributes), numberOfSections: sections, memoryUsed };
  }

  /**
   * saCkptSectionCreate: returns the section id. ERR_INVALID_PARAM, ERR_ACCESS, ERR_EXIST (always, if maxSections is 1), ERR_NO_SPACE.
   * A section whose expiration time has passed is deleted at once.
   */
  async sectionCreate(attributes: SectionCreationAttributes, initialData?: Bytes | null): Promise<Uint8Array> {
    if (typeof attributes !== 'object' || attributes === null) {
      throw invalid('section creation attributes are required');
    }
    const { sectionId, expirationTime = SA_TIME_END } = attributes;
    const id = sectionIdBytes(sectionId);
    checkExpiration(expirationTime);
    const data = toBytes(initialData ?? new Uint8Array(0), 'the data of a section', SaError);
    this.beginChange();
    const request = { handle: this.number, id, expiration: expirationTime, data };
    return (await this.ckpt.request(Operations.sectionCreate, request, data.length)).id;
  }

  /** saCkptSectionDelete. ERR_INVALID_PARAM for the default section, ERR_ACCESS, ERR_NOT_EXIST. */
  async sectionDelete(sectionId: SectionId): Promise<void> {
    const id = sectionIdBytes(sectionId);
    this.beginChange();
    await this.ckpt.request(Operations.sectionDelete, { handle: this.number, id });
  }

  /** saCkptSectionExpirationTimeSet. ERR_INVALID_PARAM for the default section, ERR_ACCESS, ERR_NOT_EXIST. */
  async sectionExpirationTimeSet(sectionId: SectionId, expirationTime: SaTime): Promise<void> {
    const id = sectionIdBytes(sectionId);
    checkExpiration(expirationTime);
    this.beginChange();
    await this.ckpt.request(Operations.expirationSet, { handle: this.number, id, expiration: expirationTime });
  }

  /** saCkptSectionIterationInitialize. `expirationTime` applies to LEQ and GEQ. ERR_INVALID_PARAM. */
  async sectionIterationInitialize(
    sectionsChosen: SectionsChosen,
    expirationTime: SaTime = SA_TIME_END,
  ): Promise<CkptSectionIteration> {
    if (!Object.values<number>(SectionsChosen).includes(sectionsChosen)) {
      throw invalid(`${String(sectionsChosen)} is not a SectionsChosen value`);
    }
    checkExpiration(expirationTime);
    this.check();
    const iteration = this.ckpt.number();
    const request = { handle: this.number, iteration, chosen: sectionsChosen, time: expirationTime };
    await this.ckpt.request(Operations.iterate, request);
    this.check();
    const made = new CkptSectionIteration(this.ckpt, this, iteration);
    this.iterations.add(made);
    return made;
  }

  /**
   * saCkptCheckpointWrite: writes all elements or none. ERR_INVALID_PARAM, ERR_NOT_EXIST and ERR_NO_SPACE are a CkptVectorError, which
   * has the erroneousVectorIndex. ERR_ACCESS without WRITE.
   */
  async write(ioVector: readonly WriteVectorInput[]): Promise<void> {
    const elements = writeElements(ioVector);
    this.beginChange();
    const bytes = elements.reduce((sum, { id, data }) => sum + id.length + data.length + ELEMENT_BYTES, 0);
    const isLong = bytes > this.ckpt.longRequestBytes;
    const operation = isLong || this.writesAll ? Operations.write : Operations.writeActive;
    const { error, element, cause } = await this.ckpt.request(operation, { handle: this.number, elements }, bytes);
    if (error !== SaErrorCode.OK) throw new CkptVectorError(error, element, cause);
  }

  /** saCkptSectionOverwrite: replaces the section's content. ERR_INVALID_PARAM, ERR_ACCESS, ERR_NOT_EXIST, ERR_NO_SPACE. */
  async sectionOverwrite(sectionId: SectionId, content: Bytes): Promise<void> {
    const id = sectionIdBytes(sectionId);
    const data = toBytes(content, 'the data of a section', SaError);
    this.beginChange();
    const isLong = data.length > this.ckpt.longRequestBytes;
    const operation = isLong || this.writesAll ? Operations.overwrite : Operations.overwriteActive;
    await this.ckpt.request(operation, { handle: this.number, id, data }, data.length);
  }

  /**
   * saCkptCheckpointRead: returns each element's data, in its own buffer if it has one; the length is the readSize. As a
   * CkptVectorError: ERR_INVALID_PARAM for an offset past the end or a dataSize above maxSectionSize, ERR_NOT_EXIST. ERR_ACCESS
   * without READ.
   */
  async read(ioVector: readonly ReadVectorElement[]): Promise<Uint8Array[]> {
    const elements = readElements(ioVector);
    this.check(OpenFlags.READ);
    const bytes = elements.reduce((sum, { id }) => sum + id.length + ELEMENT_BYTES, 0);
    const only = elements.length === 1 ? byteView(ioVector[0]!.dataBuffer) : undefined;
    let result: Filling | undefined;
    const arrived = ({ data, sizes }: ReadReply): void => void (result = fillingOf(data, sizes, only));
    const request = { handle: this.number, elements };
    const reply = await this.ckpt.request(Operations.read, request, bytes, { arrived, inPlace: true });
    const { error, element, cause, sizes, rest } = reply;
    if (error !== SaErrorCode.OK) throw new CkptVectorError(error, element, cause);
    // A request in parts does not call `arrived`, and its reply is a copy.
    result ??= fillingOf(reply.data, sizes, only);
    const whole = rest === 0 ? result.whole : await this.rest(result, rest);
    if (whole.buffer === only?.buffer) return [whole];
    let at = 0;
    return sizes.map((size, index) => {
      const part = sizes.length === 1 ? whole : whole.subarray(at, (at += size));
      const dataBuffer = byteView(ioVector[index]!.dataBuffer);
      if (dataBuffer === undefined) return part;
      dataBuffer.set(part);
      return dataBuffer.subarray(0, size);
    });
  }

  /**
   * Follows the checkpoint: its present sections, then every change. ERR_ACCESS without READ; ERR_EXIST while this handle is
   * tracked; ERR_NOT_EXIST if the checkpoint is unlinked.
   */
  async track(): Promise<CkptChanges> {
    this.check(OpenFlags.READ);
    if (this.changes !== undefined)
      throw new SaError('ERR_EXIST', 'this handle is tracked; open another, or stop first');
    const changes = (this.changes = new CkptChanges(this.ckpt, this));
    try {
      await this.ckpt.request(Operations.track, { handle: this.number, copies: true });
    } catch (thrown) {
      changes.end();
      throw thrown;
    }
    return changes;
  }

  /**
   * saCkptCheckpointSynchronize: resolves when all replicas have all earlier writes. ERR_BAD_OPERATION with WR_ALL_REPLICAS;
   * ERR_ACCESS, ERR_TIMEOUT.
   */
  async synchronize(timeout: SaTime): Promise<void> {
    this.checkSynchronize();
    await this.ckpt.request(Operations.synchronize, { handle: this.number }, 0, { timeout });
  }

  /** saCkptCheckpointSynchronizeAsync. Throws the errors of `synchronize`, and ERR_INIT without the callback. */
  synchronizeAsync(invocation: bigint): void {
    this.check();
    this.ckpt.synchronizeAsync(this, invocation);
  }

  /** @internal */
  checkSynchronize(): void {
    this.check(OpenFlags.WRITE);
    if (!this.writesAll) return;
    throw new SaError('ERR_BAD_OPERATION', 'with WR_ALL_REPLICAS a write returns when all replicas have it');
  }

  /** @internal */
  registered(handle: bigint): void {
    this.id = handle;
  }

  /** @internal Called when the library handle is finalized or the service is lost. */
  ended(): void {
    this.open = false;
    this.changes?.wake();
  }

  private get writesAll(): boolean {
    return (this.creationFlags & CreationFlags.WR_ALL_REPLICAS) !== 0;
  }

  /** @internal Fetches the data that did not fit in a reply. */
  async rest({ whole, filled }: Filling, rest: number): Promise<Uint8Array> {
    const { length } = whole;
    let at = filled;
    const arrived = ({ data }: { data: Uint8Array }): void => {
      // The program may have transferred its buffer meanwhile.
      if (at + data.length > whole.length) return;
      whole.set(data, at);
      at += data.length;
    };
    while (at < length) {
      const offset = at;
      await this.ckpt.request(Operations.readRest, { rest, offset }, 0, { arrived, inPlace: true });
      if (at === offset)
        throw new SaError('ERR_LIBRARY', 'the data does not fit the buffer, or ends early; read again');
    }
    return whole;
  }

  private beginChange(): void {
    this.check(OpenFlags.WRITE);
    this.changeCount++;
  }

  /** Throws ERR_BAD_HANDLE if the checkpoint is closed, ERR_ACCESS if it was not opened with the flags `needed`. */
  private check(needed = 0): void {
    if (!this.open) throw badHandle('checkpoint');
    if ((this.openFlags & needed) === needed) return;
    throw new SaError('ERR_ACCESS', `open the checkpoint for ${needed === OpenFlags.READ ? 'READ' : 'WRITE'} too`);
  }
}

function checkExpiration(time: SaTime): void {
  if (isTime(time) && time >= 0n) return;
  throw invalid('the expiration time must be in nanoseconds, a bigint from 0n to SA_TIME_END');
}
