import { formatRingId, type RingId } from '../base/ring.js';
import { authorityOf } from '../host/authority/authority.js';
import type { PluginContext } from '../host/contract/plugin.js';
import type { QuorateRing } from './branch-order.js';
import type { CopyCheck } from './comparison/copy-check.js';
import type { StateRank } from './kept-state.js';
import type { MemoryMode } from './memory-mode.js';
import { Hello } from './messages.proto.js';
import type { EnginePort } from './mode.js';
import { NO_STATE, earliest, lastQuorateOf } from './transfer/hellos.js';
import type { TransferResult } from './transfer/result.js';
import { RingTransfer } from './transfer/ring-transfer.js';

export type { Branch, JoinRoles, Participant, TransferResult } from './transfer/result.js';

const NS_IN_MS = 1_000_000n;

/** Identifies the state that an engine holds, and ranks it in a merge. */
interface Provenance extends StateRank {
  /** Two members with the same lineage have handled the same messages, and so have equal states. */
  readonly lineage: string;
}

/**
 * A new engine begins as `unsettled`.
 *
 * | from | event | to |
 * | --- | --- | --- |
 * | any | `begin`: a new ring synchronizes | transferring |
 * | transferring | `activate` | active |
 * | transferring | `abort` | unsettled |
 * | active | `abandonJoin` returns to a state that was set aside | unsettled |
 */
type Phase<S> =
  /** The engine is new, or its state is not the result of the last ring's transfer. */
  | { readonly name: 'unsettled' }
  | { readonly name: 'transferring'; readonly transfer: RingTransfer<S> }
  /** The last ring's transfer has ended. `unranked` is that ring until it is found quorate, and so becomes `Provenance.lastQuorate`. */
  | { readonly name: 'active'; unranked: QuorateRing | undefined };

/** Begins a `RingTransfer` for each ring, and remembers from one ring to the next which state this node has. */
export class StateTransfer<S> {
  private phase: Phase<S> = { name: 'unsettled' };
  private provenance: Provenance = { lineage: NO_STATE };
  /** Whether the last ring on which the state was active was quorate at its end. */
  private endedQuorate = false;
  /** After a rejoin, the engine holds its old state until the other one has arrived. This describes the old one meanwhile. */
  private setAside: Provenance | undefined;
  /** No message has changed the state since `suspend`, so its lineage stays, whichever members come together. */
  private isSuspended = false;

  constructor(
    private readonly context: PluginContext,
    private readonly engine: EnginePort<S>,
    private readonly source: Pick<
      MemoryMode<S>,
      'sequence' | 'expiries' | 'isUntouched' | 'mayCatchUp' | 'resends' | 'quorum' | 'exceptions' | 'stored' | 'code'
    > & { readonly copies: Pick<CopyCheck<S>, 'divergence' | 'hello' | 'transferBegins'> },
  ) {}

  get current(): RingTransfer<S> | undefined {
    return this.phase.name === 'transferring' ? this.phase.transfer : undefined;
  }

  get hasStateSetAside(): boolean {
    return this.setAside !== undefined;
  }

  /** @param transitional the members that come from the same ring as this node */
  begin(transitional: readonly number[], members: readonly number[], ringId: RingId): void {
    // Quorum is recalculated before the services synchronize. In the other phases it thus describes a ring that never had this state.
    if (this.phase.name === 'active') this.endedQuorate = this.ranksAsQuorate;
    this.noteQuorum();
    // A node that started while no holder of the state was reachable is not a side of a partition until its state changes.
    if (this.source.isUntouched) this.provenance = { lineage: NO_STATE };
    // See `DivergedMembers`.
    if (this.source.copies.divergence !== undefined) this.provenance = { ...this.provenance, lineage: NO_STATE };
    let { lineage } = this.provenance;
    // Only members that leave a ring together have delivered the same messages, so the lineage now names them.
    if (lineage !== NO_STATE) lineage += `|${transitional.join()}`;
    // A handler may have thrown on only some of those members, whose states then differ from the others'.
    if (lineage !== NO_STATE) lineage += this.source.exceptions?.lineageSuffix ?? '';
    const suffix = this.source.copies.transferBegins();
    if (lineage !== NO_STATE) lineage += suffix;
    if (this.isSuspended) lineage = this.provenance.lineage;
    this.provenance = { ...this.provenance, lineage };
    // Read now, because the fence service may have merged its state by the time that the ring takes the hello.
    const victims = [...(this.context.cluster?.fencing?.()?.startupVictims ?? [])];
    const start = { ringId, members, lineage, encodeHello: () => this.encodeHello(ringId, victims) };
    const transfer = new RingTransfer(this.context, this.engine, this.source, start);
    this.phase = { name: 'transferring', transfer };
    // The hello goes at once, so that all lineages are usually known when the service's turn comes.
    transfer.sendHello();
  }

  get rank(): StateRank {
    const { since, lastQuorate } = this.provenance;
    return { since, lastQuorate };
  }

  get hasState(): boolean {
    return this.provenance.lineage !== NO_STATE;
  }

  /** The lineage, if the next engine can keep it. */
  get suspendedLineage(): string | undefined {
    return this.isSuspended && this.hasState ? this.provenance.lineage : undefined;
  }

  /**
   * The state is that of the engine's predecessor, or the operator has chosen it. No other member is known to share it, unless it
   * has a `suspendedLineage`.
   */
  inherit({ since, lastQuorate, lineage }: StateRank & { readonly lineage?: string | undefined }): void {
    this.provenance = { lineage: lineage ?? `${this.context.nodeId}/${this.engine.run}`, since, lastQuorate };
    this.isSuspended = lineage !== undefined;
    this.setAside = undefined;
  }

  /** Ends the transfer without a result. The engine must skip all messages until `activate`. */
  suspend(): void {
    const { lineage } = this.provenance;
    // A member that misses the end of this ring's synchronization may have applied other messages.
    if (!this.isSuspended && this.hasState)
      this.provenance = { ...this.provenance, lineage: `${lineage}@${formatRingId(this.current!.ringId)}` };
    this.isSuspended = true;
    this.phase = { name: 'unsettled' };
  }

  /** The engine has discarded its state. */
  forget(): void {
    this.provenance = { lineage: NO_STATE };
    this.setAside = undefined;
    this.endedQuorate = false;
  }

  /** Ends the transfer. All members then have the same state, or fetch it, so they take the ring's id as their lineage. */
  activate(): TransferResult<S> {
    const result = this.current!.result();
    const { ringId, members, rejoined } = result;
    const hellos = [...result.hellos.values()];
    // All members must compute the same time, so they take it from the hellos. The authority of this ring is not known yet.
    const { provider } = authorityOf(this.context);
    const quorateFrom = (provider.wasQuorate ?? provider.quorate) ? earliest(hellos.map(({ now }) => now)) : undefined;
    if (rejoined?.nodes.includes(this.context.nodeId) === true) this.setAside = this.provenance;
    this.provenance = {
      lineage: formatRingId(ringId),
      since: earliest(hellos.map(({ since }) => since)) ?? quorateFrom,
      lastQuorate: lastQuorateOf(hellos),
    };
    this.isSuspended = false;
    this.phase = { name: 'active', unranked: { seq: ringId.seq, members } };
    return result;
  }

  abort(): void {
    if (this.phase.name === 'transferring') this.phase = { name: 'unsettled' };
  }

  /** The engine has replaced its state with the result of the last activation. */
  adopted(): void {
    this.setAside = undefined;
  }

  /**
   * The ring has ended before this node has fetched the state, so it must not claim that ring's lineage. The holders may be gone for
   * good, so it offers a state that it had set aside again, though not as a quorate one.
   */
  abandonJoin(): void {
    this.provenance = this.setAside ?? { lineage: NO_STATE };
    if (this.setAside !== undefined) {
      this.phase = { name: 'unsettled' };
      this.endedQuorate = false;
    } else if (this.phase.name === 'active') {
      // This node has no state, so the ring's quorum must not rank it.
      this.phase.unranked = undefined;
    }
  }

  /** Records the active ring if it is quorate now, because quorum may be lost before the ring ends. */
  noteQuorum(): void {
    const { phase } = this;
    if (phase.name !== 'active' || phase.unranked === undefined || !this.ranksAsQuorate) return;
    this.provenance = { ...this.provenance, lastQuorate: phase.unranked };
    phase.unranked = undefined;
  }

  /** The quorum of the last ring for which it was calculated. */
  private get wasQuorate(): boolean {
    return this.context.quorum.wasQuorate ?? this.context.quorum.quorate;
  }

  /** See `QuorumView.isProvisional`. The hello carries only the result, so members rank the branches alike. */
  private get ranksAsQuorate(): boolean {
    if (this.source.quorum?.mayRankAsQuorate === false) return false;
    return this.wasQuorate && (this.provenance.lastQuorate !== undefined || this.context.quorum.isProvisional !== true);
  }

  private encodeHello(ringId: RingId, startupVictims: number[]): Uint8Array {
    const { engine } = this;
    const { lineage, since, lastQuorate } = this.provenance;
    const { sequence, resends, quorum } = this.source;
    return Hello.encode({
      ...ringId,
      run: engine.run,
      generation: engine.generation,
      now: Number(this.context.machine.epochNs() / NS_IN_MS),
      announcement: engine.announcement(),
      lineage,
      sequence,
      resends,
      quorate: this.endedQuorate,
      ...(since !== undefined && { since }),
      ...(quorum && { history: quorum.history }),
      ...(this.source.exceptions && { reportsExceptions: true }),
      ...this.source.copies.hello,
      ...this.source.stored?.hello,
      ...(this.source.code && { codeStanding: this.source.code.announce() }),
      catchesUp: true,
      fetches: true,
      ranksByAge: true,
      startupVictims,
      clients: engine.clients.byOwner.size,
      quorateSeq: lastQuorate?.seq ?? 0,
      quorateMembers: [...(lastQuorate?.members ?? [])],
    });
  }
}
