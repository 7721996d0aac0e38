import { concat, sameBytes } from '../../../base/bytes.js';
import { withName } from '../../../base/node-list.js';
import { logsBundles } from '../../../migrations/log-rules/epoch-rules.js';
import { Nothing, ordered } from '../../../client/protocol/operations.js';
import { Raw } from '../../../client/protocol/sessions.js';
import { DURABLE } from '../../../replication/durable/mode.js';
import type { Activation } from '../../../replication/replicated-engine.js';
import { CodeOffer, NodeCode, Offer, RetryRequest } from '../protocol/defined.proto.js';
import type { DefinedEngine } from './engine.js';
import { LocalCode, nodeCodeOf } from './local-code.js';
import { MigrationAttempts } from './migration-attempts.js';
import { adoptOffer, setOffers } from './bundle-switch.js';
import type { Code } from './thread.js';

/** A member's announcement, when its deployed code changes within an epoch. */
export const OFFER = ordered(40, Raw, Nothing);

/** Tells the members which code this node has, and switches to the code that they agree on. */
export class CodeAgreement {
  local: LocalCode;
  attempts: MigrationAttempts;
  private readonly nodeId: number;
  private readonly ownVoters = new WeakMap<Code, readonly NodeCode[]>();
  private isOffering = false;
  private loggedWarning: string | undefined;

  /** @param send logs an `OFFER` */
  constructor(
    private readonly host: DefinedEngine,
    installed: Code,
    private readonly send: (announcement: Uint8Array) => void,
  ) {
    const { context } = host;
    this.nodeId = context.nodeId;
    this.local = LocalCode.ofFile(installed, context);
    this.attempts = new MigrationAttempts(installed, context.replaced !== undefined);
  }

  /** Offers a deployment's code to the members as soon as its threads are ready. Call it again until `local` has its revision. */
  install(next: LocalCode): void {
    const { code, loads } = next.latest;
    const before = this.local.activeIn(this.host.current);
    const runners = [this.host.executor.runner, ...this.host.reads.runners];
    if (code !== this.host.installed) {
      if (loads !== false && runners.filter((runner) => !runner.prepare(code)).length > 0) return;
      if (!this.host.effectRuns.handover.admits(code)) return;
      this.attempts = new MigrationAttempts(code, false);
      this.replica.setVersion(String(code.version));
    } else if (this.local.servesIn(this.host.current) === false) for (const runner of runners) runner.dropSuccessor();
    this.host.effectRuns.handover.codeInstalled(next);
    // A bundle that is deployed again gets a new id, and the old one serves until the switch.
    const isKept = this.host.current.header.bundles && before?.id && !next.bundles.some(({ id }) => id === before.id);
    this.local = isKept ? new LocalCode([...next.bundles, before], next.revision) : next;
    if (before !== undefined && this.host.code !== before.code) this.codeChanged();
    this.offer();
  }

  /** The nodes that must have an operation before it may run. Where the log names the code, only that counts. */
  votersFor(code: Code): readonly NodeCode[] {
    const { bundles, voters } = this.host.current.header;
    if (bundles === undefined) return voters;
    if (!this.ownVoters.has(code)) this.ownVoters.set(code, [nodeCodeOf(this.nodeId, code)]);
    return this.ownVoters.get(code)!;
  }

  announcement(): Uint8Array {
    const { local, nodeId } = this;
    const { current } = this.host;
    const charter = this.replica.charter === undefined && { lacksCharter: true };
    return concat([
      NodeCode.encode(local.nodeCode(nodeId, current.header.version)),
      RetryRequest.encode({ fingerprint: this.attempts.request(current) }),
      CodeOffer.encode(this.host.isDeployed ? { offer: local.offer(nodeId), ...charter } : {}),
      this.host.budget.announcement,
      this.host.effectRuns.announcement,
    ]);
  }

  beginEpoch({ participants, listed = [] }: Activation): void {
    const { header } = this.host.current;
    const absent = header.voters.filter(({ node }) => listed.includes(node) && !participants.has(node));
    const present = Array.from(participants.values(), ({ announcement }) => NodeCode.decode(announcement));
    for (const { announcement } of participants.values())
      this.attempts.requested(RetryRequest.decode(announcement).fingerprint);
    // An absent node gets the current deployment when it returns, so an upgrade need not wait for it.
    header.voters = present.some(({ isDeployed }) => isDeployed) ? present : [...present, ...absent];
    const announced = Array.from(participants.values(), ({ announcement }) => CodeOffer.decode(announcement));
    const offers = announced.flatMap(({ offer }) => offer ?? []);
    const expected = announced.some(({ lacksCharter }) => lacksCharter) ? listed : [];
    setOffers(this.host.current, logsBundles(this.replica, expected) ? offers : []);
    // The outcome of a deployment is final, because the next one drops the bundle that does not serve.
    if (header.bundles === undefined) header.failure = '';
    header.version ||= this.host.current.agreedVersion;
    this.isOffering = false;
    this.agree();
  }

  stateReplaced(): void {
    this.isOffering = false;
    this.attempts.ended();
  }

  beganServing(): void {
    this.attempts.asks = false;
    this.prepareCode();
  }

  onOffer(announcement: Uint8Array, node: number): void {
    const { current, candidates } = this.host;
    const { header } = current;
    const { offer } = CodeOffer.decode(announcement);
    if (node === this.nodeId) this.isOffering = false;
    if (header.bundles === undefined || offer === undefined) return;
    header.voters = header.voters.map((one) => (one.node === node ? NodeCode.decode(announcement) : one));
    setOffers(
      current,
      header.bundles.offers.map((one) => (one.node === node ? offer : one)),
    );
    if (this.agree() || String(candidates) !== String(this.host.fittingMembers)) this.host.restart();
  }

  /** Returns true if the members have adopted a new deployment. */
  agree(): boolean {
    if (!adoptOffer(this.host.current, (node) => this.host.isMember(node))) return false;
    this.host.applier.dropPieces();
    this.host.executor.dropDraft();
    if (!this.replica.isReplaying) this.codeChanged();
    return true;
  }

  codeChanged(): void {
    this.host.reads.codeChanged();
    this.prepareCode();
  }

  /** Brings this node's code into the log, unless it is there. */
  private offer(): void {
    if (!this.host.mayExecute || this.isOffering) return;
    const { local, nodeId } = this;
    const { bundles, voters, version } = this.host.current.header;
    const isLogged =
      bundles === undefined
        ? includes(NodeCode, voters, local.nodeCode(nodeId, version))
        : includes(Offer, bundles.offers, local.offer(nodeId));
    if (isLogged) return;
    // Where the versions decide, only the first entry of an epoch announces them.
    if (bundles === undefined) return this.replica.phases.requestRound();
    this.isOffering = true;
    this.send(this.announcement());
  }

  private prepareCode(): void {
    this.host.executor.prepare();
    const { warning, isMigrating } = this.host.upgrade;
    if (isMigrating || warning === this.loggedWarning) return;
    this.loggedWarning = warning;
    if (warning !== undefined)
      this.host.context.log.log(
        'warning',
        `Service ${this.host.name} on node ${withName(this.nodeId, this.host.context.log)}: ${warning}`,
      );
  }

  private get replica() {
    return this.host[DURABLE]!.replica;
  }
}

function includes<M>({ encode }: { encode(message: M): Uint8Array }, messages: readonly M[], wanted: M): boolean {
  const bytes = encode(wanted);
  return messages.some((one) => sameBytes(encode(one), bytes));
}
