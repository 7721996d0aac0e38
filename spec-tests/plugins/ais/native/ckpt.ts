import { SA_TIME_END, type LibraryBindings, type SaName, type SaTime } from 'chorale/sdk';
import { CkptVectorError, type CheckpointStatus, type Ckpt, type CkptCallbacks, type CkptCheckpoint, type CkptSectionIteration, type CreationAttributes, type ReadVectorElement, type SectionCreationAttributes, type SectionDescriptor, type SectionId, type SectionState, type SectionsChosen, type WriteVectorElement } from '../../../../plugins/ckpt/index.js';
import { CHandle, CLibrary, errorOf, type Caller, type CSession } from './handle.js';
import { Block, address, bytesOf, dataBlock, empty, made, nameBlock, size, struct, time, u16, u32, u64 } from './memory.js';
import { puppet } from './puppet.js';

const NO_SECTIONS = 27n;

/** SaCkptCheckpointCreationAttributesT. */
const attributes = struct<CreationAttributes>({
  creationFlags: u32,
  checkpointSize: size,
  retentionDuration: time,
  maxSections: u32,
  maxSectionSize: size,
  maxSectionIdSize: size,
});
/** SaCkptCheckpointDescriptorT. */
const status = struct<CheckpointStatus>({
  checkpointCreationAttributes: attributes,
  numberOfSections: u32,
  memoryUsed: size,
});
/** SaCkptSectionIdT. */
const sectionId = struct({ idLen: u16, id: address });
const sectionAttributes = struct({ sectionId: address, expirationTime: time });
const descriptor = struct({ sectionId, expirationTime: time, sectionSize: size, sectionState: u32, lastUpdate: time });
/** SaCkptIOVectorElementT. */
const element = struct({ sectionId, dataBuffer: address, dataSize: size, dataOffset: size, readSize: size });

/** Writes a section id into a block. */
function writeId(block: Block, at: number, id: SectionId | null | undefined): void {
  const known = id === null || id === undefined ? null : bytesOf(id);
  // Without an address but with a length: no id.
  sectionId.write(block, at, { idLen: known?.length ?? 1, id: 0n });
  block.point(at + sectionId.at.id, known && new Block(Uint8Array.from(known)));
}

function idBlock(id: SectionId | null | undefined): Block | null {
  if (id === null || id === undefined) return null;
  const block = empty(sectionId);
  writeId(block, 0, id);
  return block;
}

/** An SaCkptIOVectorElementT as a program gives it. */
type Element = WriteVectorElement | ReadVectorElement;

function vectorBlock(vector: readonly (Element | null)[] | null | undefined): Block | null {
  if (!vector) return null;
  const block = empty(element, vector.length);
  vector.forEach((one, place) => {
    const { dataBuffer, dataSize, dataOffset = 0, sectionId: id } = one ?? ({ sectionId: null } as never as Element);
    const from = place * element.size;
    const length = dataSize ?? dataBuffer?.length ?? 0;
    element.write(block, from, {
      sectionId: { idLen: 0, id: 0n },
      dataBuffer: 0n,
      dataSize: length,
      dataOffset,
      readSize: 0,
    });
    writeId(block, from, id);
    block.point(from + element.at.dataBuffer, dataBlock(dataBuffer));
  });
  return block;
}

/** SaCkptCheckpointHandleT. */
class CCkptCheckpoint implements Pick<
  CkptCheckpoint,
  | 'handle'
  | 'close'
  | 'retentionDurationSet'
  | 'activeReplicaSet'
  | 'statusGet'
  | 'sectionCreate'
  | 'sectionDelete'
  | 'sectionExpirationTimeSet'
  | 'write'
  | 'sectionOverwrite'
  | 'read'
  | 'synchronize'
  | 'synchronizeAsync'
> {
  constructor(
    private readonly ckpt: CCkpt,
    private readonly caller: Caller,
    readonly handle: bigint,
  ) {}

  async close(): Promise<void> {
    await this.caller.wait('CheckpointClose', this.handle);
    this.ckpt.closed(this.handle);
  }

  retentionDurationSet(retentionDuration: SaTime): Promise<void> {
    return this.caller.wait('CheckpointRetentionDurationSet', this.handle, retentionDuration);
  }

  activeReplicaSet(): Promise<void> {
    return this.caller.wait('ActiveReplicaSet', this.handle);
  }

  async statusGet(): Promise<CheckpointStatus> {
    const block = empty(status);
    await this.caller.wait('CheckpointStatusGet', this.handle, block);
    return status.read(block.view, 0);
  }

  async sectionCreate(given: SectionCreationAttributes | null, initialData?: Uint8Array | null): Promise<Uint8Array> {
    // Only {0, NULL} asks for a generated id.
    const id = given?.sectionId?.length === 0 ? empty(sectionId) : idBlock(given?.sectionId);
    const block = given && made(sectionAttributes, { sectionId: 0n, expirationTime: given.expirationTime ?? SA_TIME_END });
    block?.point(sectionAttributes.at.sectionId, id);
    const data = dataBlock(initialData);
    await this.caller.wait('SectionCreate', this.handle, block, data, initialData?.length ?? 0);
    if (given!.sectionId.length > 0) return bytesOf(given!.sectionId);
    // Chosen by the service: the program's to free.
    const chosen = sectionId.read(id!.view, 0);
    const bytes = new Uint8Array(puppet().peek(chosen.id, chosen.idLen).buffer);
    puppet().direct('free', chosen.id);
    return bytes;
  }

  sectionDelete(id: SectionId): Promise<void> {
    return this.caller.wait('SectionDelete', this.handle, idBlock(id));
  }

  sectionExpirationTimeSet(id: SectionId, expirationTime: SaTime): Promise<void> {
    return this.caller.wait('SectionExpirationTimeSet', this.handle, idBlock(id), expirationTime);
  }

  async sectionIterationInitialize(
    sectionsChosen: SectionsChosen,
    expirationTime: SaTime = SA_TIME_END,
  ): Promise<CCkptSectionIteration> {
    const handle = empty(u64);
    await this.caller.wait('SectionIterationInitialize', this.handle, sectionsChosen, expirationTime, handle);
    return this.ckpt.iteration(u64.read(handle.view, 0));
  }

  async write(ioVector: readonly WriteVectorElement[]): Promise<void> {
    await this.transfer('CheckpointWrite', vectorBlock(ioVector), ioVector?.length ?? 0);
  }

  sectionOverwrite(id: SectionId, data: Uint8Array): Promise<void> {
    return this.caller.wait('SectionOverwrite', this.handle, idBlock(id), dataBlock(data), data?.length ?? 1);
  }

  async read(ioVector: readonly ReadVectorElement[]): Promise<Uint8Array[]> {
    const block = vectorBlock(ioVector);
    await this.transfer('CheckpointRead', block, ioVector?.length ?? 0);
    return ioVector.map(({ dataBuffer }, place) => {
      const from = place * element.size;
      const { readSize, dataBuffer: made_ } = element.read(block!.view, from);
      if (dataBuffer) {
        const filled = block!.pointers.find(({ at }) => at === from + element.at.dataBuffer)!.to;
        dataBuffer.set(filled.bytes);
        return dataBuffer.subarray(0, readSize);
      }
      const read = new Uint8Array(puppet().peek(made_, readSize).buffer);
      puppet().direct('free', made_);
      return read;
    });
  }

  synchronize(timeout: SaTime): Promise<void> {
    return this.caller.wait('CheckpointSynchronize', this.handle, timeout);
  }

  synchronizeAsync(invocation: bigint): void {
    return this.caller.ask('CheckpointSynchronizeAsync', this.handle, invocation);
  }

  private async transfer(name: string, vector: Block | null, count: number): Promise<void> {
    const none = 0xffff_ffff;
    const index = made(u32, none);
    const result = await this.caller.start(name, [this.handle, vector, count, index]).ended;
    const wrong = u32.read(index.view, 0);
    if (wrong !== none && result !== 1n) throw new CkptVectorError(Number(BigInt.asUintN(32, result)), wrong);
    this.caller.check(name, result);
  }
}

/** SaCkptSectionIterationHandleT. */
class CCkptSectionIteration implements Pick<CkptSectionIteration, 'handle' | 'next' | 'finalize'> {
  constructor(
    private readonly ckpt: CCkpt,
    private readonly caller: Caller,
    readonly handle: bigint,
  ) {}

  async next(): Promise<SectionDescriptor | undefined> {
    const block = empty(descriptor);
    const result = await this.caller.start('SectionIterationNext', [this.handle, block]).ended;
    if (result === NO_SECTIONS) return undefined;
    this.caller.check('SectionIterationNext', result);
    const { sectionId: id, sectionState, ...rest } = descriptor.read(block.view, 0);
    const bytes = new Uint8Array(puppet().peek(id.id, id.idLen).buffer);
    // The program's to free, in this family.
    puppet().direct('free', id.id);
    return { ...rest, sectionId: bytes, sectionState: sectionState as SectionState };
  }

  async finalize(): Promise<void> {
    await this.caller.wait('SectionIterationFinalize', this.handle);
    this.ckpt.closed(this.handle);
  }

  async *[Symbol.asyncIterator](): AsyncIterator<SectionDescriptor> {
    for (let section = await this.next(); section !== undefined; section = await this.next()) yield section;
    await this.finalize();
  }
}

const OPENED = 'callback_3_0';
const SYNCHRONIZED = 'callback_2_0';

/** SaCkptHandleT. */
class CCkpt extends CHandle<CkptCallbacks> implements Pick<Ckpt, 'checkpointOpenAsync' | 'checkpointUnlink'> {
  async checkpointOpen(
    name: SaName,
    creationAttributes: CreationAttributes | null,
    openFlags: number,
    timeout: SaTime,
  ): Promise<CCkptCheckpoint> {
    const handle = empty(u64);
    const given = creationAttributes ? made(attributes, creationAttributes) : null;
    await this.caller.wait('CheckpointOpen', this.handle, nameBlock(name), given, openFlags, timeout, handle);
    return this.checkpoint(u64.read(handle.view, 0));
  }

  checkpointOpenAsync(
    invocation: bigint,
    name: SaName,
    creationAttributes: CreationAttributes | null,
    openFlags: number,
  ): void {
    const given = creationAttributes ? made(attributes, creationAttributes) : null;
    return this.caller.ask('CheckpointOpenAsync', this.handle, invocation, nameBlock(name), given, openFlags);
  }

  checkpointUnlink(name: SaName): Promise<void> {
    return this.caller.wait('CheckpointUnlink', this.handle, nameBlock(name));
  }

  checkpoint(handle: bigint): CCkptCheckpoint {
    return this.object(handle, () => new CCkptCheckpoint(this, this.caller, handle));
  }

  iteration(handle: bigint): CCkptSectionIteration {
    return this.object(handle, () => new CCkptSectionIteration(this, this.caller, handle));
  }

  protected called(which: string, invocation: bigint, second: bigint, third: bigint): void {
    if (which === SYNCHRONIZED) {
      this.callbacks.checkpointSynchronize!(invocation, errorOf(second));
      return;
    }
    const error = errorOf(third);
    const checkpoint = error === undefined ? this.checkpoint(second) : undefined;
    this.callbacks.checkpointOpen!(invocation, checkpoint as unknown as CkptCheckpoint | undefined, error);
  }
}

/** libSaCkpt. */
export class CCkptLibrary extends CLibrary<CkptCallbacks, CCkpt> {
  constructor(bindings: LibraryBindings) {
    super(
      'saCkpt',
      [
        ['checkpointOpen', OPENED],
        ['checkpointSynchronize', SYNCHRONIZED],
      ],
      bindings,
    );
  }

  protected create(session: CSession<CkptCallbacks>): CCkpt {
    return new CCkpt(session);
  }
}
