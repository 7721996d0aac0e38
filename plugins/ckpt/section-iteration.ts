import { badHandle, type SaTime } from 'chorale/sdk/library';
import type { Ckpt } from './client.js';
import type { CkptCheckpoint } from './ckpt-checkpoint.js';
import type { Descriptor } from './messages.proto.js';
import { MAX_BATCH, Operations, SectionState } from './protocol.js';

/** SaCkptSectionDescriptorT. */
export interface SectionDescriptor {
  readonly sectionId: Uint8Array;
  /** SA_TIME_END: never. */
  readonly expirationTime: SaTime;
  readonly sectionSize: number;
  readonly sectionState: SectionState;
  /** The time of the last create, write or overwrite, on the clock of the node that requested it. */
  readonly lastUpdate: SaTime;
}

/** An iteration over sections (SaCkptSectionIterationHandleT): `next`, or `for await`. */
export class CkptSectionIteration implements AsyncIterable<SectionDescriptor> {
  /** The handle value, unique within the library. */
  readonly handle: bigint;
  private open = true;
  /** Fetched and not yet returned, the next one last. */
  private batch: Descriptor[] = [];
  /** The checkpoint handle's `changeCount` when the batch was requested. */
  private changeCount: number;
  /** How many sections the next batch may have after its first. */
  private ahead = 63;
  private fetching: Promise<boolean> | undefined;

  constructor(
    private readonly ckpt: Ckpt,
    private readonly checkpoint: CkptCheckpoint,
    /** @internal Identifies the iteration to the service. */
    readonly number: number,
  ) {
    this.handle = ckpt.beginIteration(this);
    this.changeCount = checkpoint.changeCount;
  }

  /**
   * saCkptSectionIterationNext: returns undefined in place of ERR_NO_SECTIONS, also on all later calls. ERR_BAD_HANDLE, also if the
   * checkpoint was closed; ERR_NOT_EXIST without an active replica.
   */
  async next(): Promise<SectionDescriptor | undefined> {
    this.check();
    if (this.batch.length === 0 || this.changeCount !== this.checkpoint.changeCount) {
      // Concurrent calls share a fetch, and may use it up.
      do if (!(await (this.fetching ??= this.fetch()))) return undefined;
      while (this.batch.length === 0);
    }
    const { id, expiration, size, lastUpdate } = this.batch.pop()!;
    const sectionState = SectionState.VALID;
    return { sectionId: id, expirationTime: expiration, sectionSize: size, sectionState, lastUpdate };
  }

  /** saCkptSectionIterationFinalize. ERR_BAD_HANDLE. */
  async finalize(): Promise<void> {
    this.check();
    this.checkpoint.iterations.delete(this);
    this.end();
    await this.ckpt.request(Operations.iterateEnd, { iteration: this.number });
  }

  /** Yields the remaining sections, then finalizes the iteration. */
  async *[Symbol.asyncIterator](): AsyncIterator<SectionDescriptor> {
    try {
      for (let section = await this.next(); section !== undefined; section = await this.next()) yield section;
    } finally {
      if (this.open) await this.finalize();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.open) await this.finalize();
  }

  /** @internal */
  end(): void {
    this.open = false;
    this.ckpt.endIteration(this);
  }

  /** @internal Called when the library handle is finalized. */
  ended(): void {
    this.open = false;
  }

  /** Replaces the batch. Returns false at the end. Batches grow while the program changes nothing through this handle. */
  private async fetch(): Promise<boolean> {
    const unread = this.batch.splice(0).length;
    if (this.changeCount !== this.checkpoint.changeCount) this.ahead = 0;
    this.changeCount = this.checkpoint.changeCount;
    try {
      const request = { iteration: this.number, ahead: this.ahead, unread };
      const { descriptor, following } = await this.ckpt.request(Operations.iterateNext, request);
      if (descriptor !== undefined) this.batch = [descriptor, ...following].reverse();
      this.ahead = Math.min(4 * this.ahead + 3, MAX_BATCH);
      return descriptor !== undefined;
    } finally {
      this.fetching = undefined;
    }
  }

  private check(): void {
    if (!this.open) throw badHandle('section iteration');
  }
}
