import type { Clock } from '../../base/clock.js';
import type { Condition } from '../../base/conditions.js';
import type { CodeFailure, CodeName, CodeVerdict, PluginCode, SwitchingEngine } from '../contract/plugin-code.js';
import type { CodeRecord, CodeRecords } from './code-record.js';
import { ModuleOrigin } from './module-origin.js';
import type { LoadRequest } from './plugin-instance.js';

/** Code that has served for longer is left only on a command, because the earlier code may drop a part of its state. */
const RETREAT_MS = 60_000;

/** @internal The plugin host's part. */
export interface CodeOwner {
  /** Disconnects and refuses the service's clients, or without a reason admits them again. */
  refuseClients(name: string, reason: string | undefined): void;
  switchLater(code: CodeSwitch): void;
  /** Tells the engine of `offered`, in a later turn. */
  announceLater(code: CodeSwitch): void;
}

/** The engine that a switch has replaced. */
export interface Predecessor {
  readonly request: LoadRequest;
  readonly record: CodeRecord;
  readonly wasServing: boolean;
  readonly localRecords: readonly Uint8Array[];
}

/** Code whose engine has failed before it has served. */
export interface Rejection extends CodeName, CodeFailure {
  /** It has failed on this node, where the earlier code was serving. */
  readonly wasServing: boolean;
}

export interface Offer {
  readonly request: LoadRequest;
  /** Set if the offer returns to the predecessor, because the running code has failed on another member. */
  readonly cause?: CodeFailure;
}

/** @internal The code that one engine of a user's plugin runs, and the code that its node offers to the other members. */
export class CodeSwitch implements PluginCode {
  /** Undefined for a low-level engine, which agrees on nothing. */
  engine: SwitchingEngine | undefined;
  offer: Offer | undefined;
  /** Of the last ring or epoch. */
  verdict: CodeVerdict | undefined;
  /** A member of release 0.7.0 runs the service, so the members cannot agree on a code. */
  hasOldMember = false;
  /** The engine has served, and has not stood by since. */
  isServing = false;
  left: string | undefined;
  /** Undefined unless a switch has led to this engine. */
  replaced: Predecessor | undefined;
  /** The last offer that has failed. */
  rejected: Rejection | undefined;
  /** See `CodeName`. A deployment of the code that runs already raises it. */
  revision: number;
  readonly supersededBy: number | undefined;
  private firstServedAt: number | undefined;

  constructor(
    private readonly request: LoadRequest,
    private readonly records: CodeRecords,
    private readonly clock: Clock,
    private readonly owner: CodeOwner,
  ) {
    this.revision = request.code?.revision ?? 0;
    this.supersededBy = request.code ? undefined : records.of(this.name).deployed;
  }

  get name(): string {
    return this.request.plugin.service.name;
  }

  get running(): CodeName {
    return { ...codeNameOf(this.request), revision: this.revision };
  }

  get offered(): CodeName | undefined {
    return this.offer && codeNameOf(this.offer.request);
  }

  get hasServed(): boolean {
    return this.firstServedAt !== undefined;
  }

  /** The engine that returns if this one fails now. */
  get predecessor(): Predecessor | undefined {
    return this.hasServed ? undefined : this.replaced;
  }

  /** The request of the `service` section, if this is the engine of a first deployment. */
  get files(): LoadRequest | undefined {
    const request = this.replaced?.request;
    return this.request.isDeployed && !request?.isDeployed ? request : undefined;
  }

  get conditions(): readonly Condition[] {
    return this.verdict?.conditions ?? [];
  }

  attach(engine: SwitchingEngine): void {
    this.engine = engine;
  }

  chosen(verdict: CodeVerdict | undefined): void {
    const before = this.verdict?.refusal;
    this.verdict = verdict;
    this.hasOldMember = verdict === undefined;
    this.isServing &&= verdict?.refusal === undefined;
    if (verdict?.refusal !== before) this.owner.refuseClients(this.name, verdict?.refusal);
  }

  /** Undefined withdraws the offer. A new offer ends the rejection of the last one. */
  makeOffer(request: LoadRequest | undefined): void {
    this.offer = request && { request };
    if (request !== undefined) this.rejected = undefined;
  }

  /** An engine that has come back after a failure stays, so that the members cannot alternate between two codes. */
  retreat(cause: CodeFailure): void {
    const { replaced, clock } = this;
    if (replaced === undefined || this.offer !== undefined || this.rejected !== undefined) return;
    // The switch has only brought back the code that had served before the daemon's restart.
    if (replaced.record.served?.id === this.running.id) return;
    if (clock.now() - (this.firstServedAt ?? Infinity) > RETREAT_MS) return;
    this.offer = { request: replaced.request, cause };
    this.owner.announceLater(this);
  }

  /** This code takes the revision of the failed one, so that a node on which that has not failed cannot outvote the others. */
  reject(rejection: Rejection): void {
    this.rejected = rejection;
    this.revision = Math.max(this.revision, rejection.revision);
  }

  useRevision(revision: number): void {
    this.revision = revision;
  }

  succeed(predecessor: Predecessor): void {
    this.replaced = predecessor;
  }

  served(hasQuorum: boolean): void {
    const { name, records } = this;
    const { id, revision } = codeNameOf(this.request);
    this.firstServedAt ??= this.clock.now();
    this.isServing = true;
    if (this.replaced !== undefined) this.left = codeNameOf(this.replaced.request).id;
    // The others may have returned to the code that a node without quorum remembers to have left.
    if (!hasQuorum) return;
    const record = records.of(name);
    if (record.served?.id === id) this.left ??= record.left;
    if (revision > 0 || this.left !== undefined) records.update(name, { served: { id, revision }, left: this.left });
    if (this.offer?.cause === undefined) return;
    // Enough members run this code after all.
    this.offer = undefined;
    this.owner.announceLater(this);
  }

  switchNow(): void {
    this.owner.switchLater(this);
  }
}

/** @internal */
export function codeNameOf({ plugin, code }: Pick<LoadRequest, 'plugin' | 'code'>): CodeName {
  return { id: ModuleOrigin.of(plugin)?.fingerprint ?? '', revision: 0, ...code, version: plugin.version };
}
