import type { Epoch } from './epoch.js';
import { Comparison, Promised } from './messages.proto.js';
import type { PhaseControl, ReplicaParts } from './replica-parts.js';
import { COMPARISON, EPOCH_BYTES, NO_EPOCH, PAIR_BYTES, decodeFetch, doubleAt } from './wire.js';

/** Gives the ring's messages to the epoch that they name, and passes their effects on to the parts that outlast it. */
export class EpochMessages<S> {
  constructor(
    private readonly parts: ReplicaParts<S>,
    private readonly phases: PhaseControl<S>,
  ) {}

  /** The current epoch, if the message belongs to it. The send queue outlasts an epoch, so messages of earlier ones still arrive. */
  epochOf(body: Uint8Array): Epoch<S> | undefined {
    const { epoch } = this.phases;
    return epoch?.plan.epoch === doubleAt(body, 0) ? epoch : undefined;
  }

  onPromised(body: Uint8Array, sender: number): void {
    const { epoch } = this.phases;
    if (epoch?.plan.epoch === Promised.decode(body).epoch) epoch.onPromise(sender);
    this.phases.updateAvailability();
  }

  onAcknowledgement(body: Uint8Array, sender: number): void {
    const { parts, phases } = this;
    // Without an epoch, the message acknowledges nothing, and only says that its sender's catch-up has progressed.
    if (doubleAt(body, 0) === NO_EPOCH) return void parts.progress.steps++;
    const epoch = this.epochOf(body);
    if (epoch === undefined) return phases.observed?.onAcknowledgement(body, sender);
    const isFirst = !epoch.durable.has(sender);
    const failing = epoch.failing.size;
    epoch.onAcknowledgement(body, sender);
    if (failing !== epoch.failing.size) phases.updateAvailability();
    if (!isFirst || !epoch.durable.has(sender)) return;
    // A member acknowledges only after its catch-up, so the snapshot that was kept for it is no longer needed.
    parts.transfers.forget(sender);
    if (sender !== parts.context.nodeId) return;
    // This node has caught up. The voters are constant within an epoch, so it needs another one to become a voter.
    if (epoch.plan.latecomers.includes(sender) && !parts.candidacy.reported!.resigns) phases.requestRound();
  }

  /** Only its sender waits for a barrier. That node's reads may run once all that was committed before the barrier is applied. */
  onBarrier(body: Uint8Array, sender: number): void {
    const { context, requests, reading } = this.parts;
    const epoch = this.epochOf(body);
    if (epoch === undefined) return;
    const barrier = doubleAt(body, EPOCH_BYTES);
    if (barrier === COMPARISON) return this.onComparison(epoch, body, sender);
    // Probes have their own queue, and so their own numbers: see `Requests.probes`.
    const isProbe = body[PAIR_BYTES] === 1;
    const reads = isProbe ? requests.probes : requests.reads;
    if (sender === context.nodeId) reads.delivered(barrier, epoch.committed);
    reading.run();
  }

  onFetch(body: Uint8Array, sender: number): void {
    const { epoch } = this.phases;
    const fetch = decodeFetch(body);
    if (epoch?.plan.epoch === fetch.epoch) epoch.onFetch(fetch, sender);
  }

  /** A part belongs to a repair, an import of deadlines or a catch-up. Each of them ignores the parts of the others. */
  onPart(body: Uint8Array, sender: number): void {
    const { progress, divergence } = this.parts;
    const epoch = this.epochOf(body);
    progress.steps++;
    if (epoch === undefined) return;
    divergence.onPart(body, sender);
    const { isWithheld } = epoch;
    epoch.onPart(body, sender);
    if (isWithheld !== epoch.isWithheld) this.phases.updateAvailability();
  }

  private onComparison(epoch: Epoch<S>, message: Uint8Array, sender: number): void {
    const { copy, divergence } = this.parts;
    const comparison = Comparison.decode(message.subarray(PAIR_BYTES));
    const handle = (): void =>
      divergence.onComparison(comparison, sender, this.phases.isServing && copy.log.lastIndex === epoch.lastIndex);
    if (epoch.direct === undefined) handle();
    else epoch.direct.inLogOrder({ needsIndex: comparison.request, handle });
  }
}
