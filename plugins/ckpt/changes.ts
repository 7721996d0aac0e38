import { SaError, badHandle } from 'chorale/sdk/library';
import { fillingOf } from './filling.js';
import type { Ckpt } from './client.js';
import type { CkptCheckpoint } from './ckpt-checkpoint.js';
import { Operations } from './protocol.js';

/** A section as it is after one or more changes. */
export interface ChangedSection {
  readonly sectionId: Uint8Array;
  /** The whole content; undefined if the section was deleted or has expired. */
  readonly data: Uint8Array | undefined;
}

/** The next changes of a tracked checkpoint. */
export interface ChangeBatch {
  /** Empty your copy first: this and the next batches have all sections. The first batch is such a one. */
  readonly reset: boolean;
  readonly sections: readonly ChangedSection[];
  /** With this batch, your copy equals the node's replica at one moment, so it has no half of a vector write. */
  readonly complete: boolean;
}

/** Follows a checkpoint with `for await`: its present sections, then their changes. Leaving the loop stops the tracking. */
export class CkptChanges implements AsyncIterable<ChangeBatch> {
  private isStopped = false;
  /** The error that has ended the loop. */
  private failure: unknown;
  /** Something may be left to fetch. */
  private isDue = true;
  private resume: (() => void) | undefined;
  /** The calls of `caughtUp`, oldest first. */
  private readonly waiting: { resolve(): void; reject(error: unknown): void }[] = [];
  private readonly batches = this.follow();

  /** @internal */
  constructor(
    private readonly ckpt: Ckpt,
    private readonly checkpoint: CkptCheckpoint,
  ) {}

  /**
   * Ends with `stop`, the checkpoint's `close` or the library's `finalize`. Throws ERR_NOT_EXIST when the checkpoint is unlinked, and
   * ERR_LIBRARY if the service is lost.
   */
  [Symbol.asyncIterator](): AsyncIterator<ChangeBatch> {
    return this.batches;
  }

  /**
   * Resolves when the loop has handled every change that had returned, on any node, before this call. A standby awaits it before it
   * serves; the loop itself must not. Rejects with ERR_BAD_HANDLE, or the loop's error, if the tracking ends first.
   */
  async caughtUp(): Promise<void> {
    // Like a read, this request is answered when the node has those changes. Its refusal for want of an active replica is too.
    await this.checkpoint.statusGet().catch((error: SaError) => {
      if (error.spec !== 'SA_AIS_ERR_NOT_EXIST') throw error;
    });
    if (this.isStopped) throw this.failure ?? badHandle('tracking');
    await new Promise<void>((resolve, reject) => {
      this.waiting.push({ resolve, reject });
      this.wake();
    });
  }

  /** Ends the loop after its present batch. */
  async stop(): Promise<void> {
    if (this.isStopped) return;
    this.end();
    if (this.checkpoint.isOpen) await this.ckpt.request(Operations.trackStop, { handle: this.checkpoint.number });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  /** @internal Makes the loop fetch. */
  wake(): void {
    this.isDue = true;
    this.resume?.();
  }

  /** @internal */
  end(): void {
    if (!this.isStopped) this.checkpoint.changes = undefined;
    this.isStopped = true;
    for (const { reject } of this.waiting.splice(0)) reject(badHandle('tracking'));
    this.wake();
  }

  private async *follow(): AsyncGenerator<ChangeBatch> {
    let isComplete = false;
    /** The calls that wait for the node's mark. Later ones wait for the next, so that they cannot postpone these. */
    let earlier = 0;
    try {
      for (;;) {
        if (!this.isDue) await new Promise<void>((resolve) => (this.resume = resolve));
        if (this.isStopped) return;
        this.isDue = false;
        const mark = earlier === 0;
        if (mark) earlier = this.waiting.length;
        const { reached, ...batch } = await this.fetch(mark);
        if (this.isStopped) return;
        if (batch.reset || batch.sections.length > 0 || batch.complete !== isComplete) yield batch;
        isComplete = batch.complete;
        if (isComplete || reached) {
          for (const { resolve } of this.waiting.splice(0, earlier)) resolve();
          earlier = 0;
        }
        if (!isComplete || this.waiting.length > 0) this.isDue = true;
      }
    } catch (error) {
      if (this.isStopped) return;
      this.failure = error;
      for (const { reject } of this.waiting.splice(0)) reject(error);
      // BAD_HANDLE means that the program has finalized the library handle.
      if (!(error instanceof SaError && error.spec === 'SA_AIS_ERR_BAD_HANDLE')) throw error;
    } finally {
      await this.stop();
    }
  }

  private async fetch(mark: boolean): Promise<ChangeBatch & { readonly reached: boolean }> {
    const request = { handle: this.checkpoint.number, reset: false, mark };
    const { reset, sections, more, reached, data, rest } = await this.ckpt.request(Operations.changes, request);
    const sizes = sections.map(({ size }) => size);
    const whole = rest === 0 ? data : await this.checkpoint.rest(fillingOf(data, sizes), rest);
    let at = 0;
    // Copies, so that a section that the program keeps does not hold the whole reply in memory.
    const changed = sections.map(({ id, deleted, size }) => ({
      sectionId: new Uint8Array(id),
      data: deleted ? undefined : new Uint8Array(whole.subarray(at, (at += size))),
    }));
    return { reset, sections: changed, complete: !more, reached };
  }
}
