import type { Condition } from '../../base/conditions.js';
import { attempt } from '../../base/errors.js';
import type { Store } from '../../base/store.js';
import type { CodeName, CodeVerdict, PluginCode, SwitchingEngine } from '../contract/plugin-code.js';
import { ModuleOrigin } from './module-origin.js';
import type { LoadRequest } from './plugin-instance.js';

/** @internal The plugin host's part. */
export interface CodeOwner {
  /** Disconnects and refuses the service's clients, or without a reason admits them again. */
  refuseClients(name: string, reason: string | undefined): void;
  switchLater(code: CodeSwitch): void;
}

/** The engine that a switch has replaced. It returns if the new one fails before it has served. */
export interface Predecessor {
  readonly request: LoadRequest;
  readonly supersededBy: number | undefined;
  readonly wasServing: boolean;
  readonly localRecords: readonly Uint8Array[];
}

/** @internal The code that one engine of a user's plugin runs, and the code that its node offers to the other members. */
export class CodeSwitch implements PluginCode {
  /** Undefined for a low-level engine, which agrees on nothing. */
  engine: SwitchingEngine | undefined;
  offer: LoadRequest | undefined;
  /** Of the last ring or epoch. */
  verdict: CodeVerdict | undefined;
  /** A member of release 0.7.0 runs the service, so the members cannot agree on a code. */
  hasOldMember = false;
  hasServed = false;
  /** The engine has served, and has not stood by since. */
  isServing = false;
  left: string | undefined;
  predecessor: Predecessor | undefined;
  /** The last offer whose engine has failed. */
  rejected: (CodeName & { readonly problem: string; readonly wasServing: boolean }) | undefined;
  /** See `CodeName`. A deployment of the code that runs already raises it. */
  revision: number;
  readonly supersededBy: number | undefined;

  constructor(
    private readonly request: LoadRequest,
    private readonly store: Store,
    private readonly owner: CodeOwner,
  ) {
    this.revision = request.code?.revision ?? 0;
    const stored = request.code ? undefined : attempt(() => store.load(this.key));
    this.supersededBy = Number(new TextDecoder().decode(stored)) || undefined;
  }

  get name(): string {
    return this.request.plugin.service.name;
  }

  get running(): CodeName {
    return { ...codeNameOf(this.request), revision: this.revision };
  }

  get offered(): CodeName | undefined {
    return this.offer && codeNameOf(this.offer);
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
    this.offer = request;
    if (request !== undefined) this.rejected = undefined;
  }

  noteRejection(rejected: NonNullable<CodeSwitch['rejected']>): void {
    this.rejected = rejected;
  }

  useRevision(revision: number): void {
    this.revision = revision;
  }

  /** The predecessor is kept until this code has served, so that a failure can restore it. */
  succeed(predecessor: Predecessor | undefined): void {
    this.predecessor = predecessor;
  }

  served(): void {
    this.hasServed = this.isServing = true;
    if (this.predecessor !== undefined) this.left = codeNameOf(this.predecessor.request).id;
    this.predecessor = undefined;
  }

  switchNow(): void {
    this.owner.switchLater(this);
  }

  /**
   * Stores the deployment that supersedes the plugin's files, or 0. A starting daemon loads its `service` sections before it knows the
   * deployments, and their older code must not serve meanwhile.
   */
  supersedeFiles(revision: number): void {
    this.store.save(this.key, new TextEncoder().encode(`${revision}\n`));
  }

  private get key(): string {
    return `deployed-plugin.${this.name}`;
  }
}

/** @internal */
export function codeNameOf({ plugin, code }: Pick<LoadRequest, 'plugin' | 'code'>): CodeName {
  return { id: ModuleOrigin.of(plugin)?.fingerprint ?? '', revision: 0, ...code, version: plugin.version };
}
