import { limitSettingsOf, minOf, sizeText } from '../base/ais-limits.js';
import type { LimitName, LimitSetting, LimitedService } from '../base/ais-limits.js';
import type { Condition } from '../base/conditions.js';
import { attempt } from '../base/errors.js';
import { nodeList } from '../base/node-list.js';
import type { PluginContext } from '../host/plugin.js';
import { REPLICATION } from './conditions.js';
import type { Participant } from './state-transfer.js';

/** @internal The limits in force, as a service's state reads them. */
export interface ServiceCapacity<S extends LimitedService> {
  readonly values: LimitValues<S>;
  /** A member runs 0.4.0 or older, so its fixed limits apply. */
  readonly isFixed: boolean;
  /** Returns the cause of a refusal, which names the setting. */
  reached(name: LimitName<S>): string;
}

type LimitValues<S extends LimitedService> = Readonly<Record<LimitName<S>, number>>;

/** A C program gets only the error code, so the log has the cause, at most this often for each limit. */
const LOG_INTERVAL_MS = 60_000;

/** @internal The limits of a state that no engine has adopted yet. */
export function defaultCapacity<S extends LimitedService>(service: S): ServiceCapacity<S> {
  const values = valuesOf(service, (_name, setting) => setting.default);
  return { values, isFixed: false, reached: (name) => `the limit ${service}.${name} is reached` };
}

/**
 * The limits of a replicated service. Each member announces its settings at synchronization, and the lowest applies. A member that
 * announces none enforces the fixed limits of its release, so then all do. The result depends only on the participants, which change at
 * the same position in the order on every node. A changed setting therefore takes effect with a new ring of the same members.
 *
 * A limit only refuses growth: nothing is removed when it is lowered, or when a merge exceeds it.
 *
 * @internal
 */
export class AgreedLimits<S extends LimitedService> implements ServiceCapacity<S> {
  private own: LimitValues<S>;
  private agreement: Agreement<S> | undefined;
  private logged: readonly string[] = [];
  private readonly refusalLoggedAt = new Map<string, number>();

  constructor(
    private readonly context: PluginContext,
    private readonly service: S,
    private readonly participants: () => ReadonlyMap<number, Participant>,
  ) {
    this.own = this.read(defaultCapacity(service).values);
    context.configuration?.follow(`${service}.`, () => this.configurationChanged());
  }

  get announcement(): Uint8Array {
    const shared = limitSettingsOf(this.service).filter(([, { released }]) => released !== undefined);
    return new TextEncoder().encode(JSON.stringify(Object.fromEntries(shared.map(([name]) => [name, this.own[name]]))));
  }

  get values(): LimitValues<S> {
    return this.agreed.values;
  }

  get isFixed(): boolean {
    return this.agreed.released.length > 0;
  }

  /** One for each setting that is not in force on all members. */
  get conditions(): Condition[] {
    const { announced, released, values } = this.agreed;
    return limitSettingsOf(this.service).flatMap(([name, setting]) => {
      const nodesByValue = new Map<number, number[]>();
      for (const [node, { [name]: value }] of announced) {
        if (value !== undefined) nodesByValue.set(value, [...(nodesByValue.get(value) ?? []), node]);
      }
      const settings = [...nodesByValue].map(([value, nodes]) => `${textOf(setting, value)} on ${nodeList(nodes)}`);
      const facts = {
        setting: `${this.service}.${name}`,
        values: settings.join(', and '),
        value: textOf(setting, values[name]),
      };
      if (released.length === 0) return nodesByValue.size > 1 ? [REPLICATION.raise('limit-differs', facts)] : [];
      // A rolling upgrade without settings is no fault.
      const isOverridden = [...nodesByValue.keys()].some(
        (value) => value !== setting.default && value !== values[name],
      );
      return isOverridden ? [REPLICATION.raise('limit-awaits-upgrade', { ...facts, nodes: nodeList(released) })] : [];
    });
  }

  get warnings(): string[] {
    return this.conditions.map(({ text }) => text);
  }

  /** Logs the warnings that are new. Call it at each activation. */
  logWarnings(): void {
    const { warnings } = this;
    for (const text of warnings) if (!this.logged.includes(text)) this.context.log.log('warning', text);
    this.logged = warnings;
  }

  reached(name: LimitName<S>): string {
    const { clock, log, nodeId } = this.context;
    const { released, values } = this.agreed;
    const [, setting] = limitSettingsOf(this.service).find(([key]) => key === name)!;
    const remedy = this.isFixed
      ? `it is fixed until ${nodeList(released)} is upgraded`
      : 'raise it on each node that has this value';
    const text = `the limit ${this.service}.${name}, ${textOf(setting, values[name])}, is reached; ${remedy}`;
    if (clock.now() - (this.refusalLoggedAt.get(name) ?? -Infinity) >= LOG_INTERVAL_MS) {
      this.refusalLoggedAt.set(name, clock.now());
      log.log('warning', `Service ${this.service} on node ${nodeId} refuses calls: ${text}`);
    }
    return text;
  }

  private get agreed(): Agreement<S> {
    const participants = this.participants();
    if (this.agreement?.participants !== participants) this.agreement = agree(this.service, participants, this.own);
    return this.agreement;
  }

  private configurationChanged(): void {
    const before = this.announcement.join();
    this.own = this.read(this.own);
    this.agreement = undefined;
    if (this.announcement.join() !== before) this.context.synchronizeAgain?.();
  }

  /** The file is validated, but a client can store anything in cmap. */
  private read(previous: LimitValues<S>): LimitValues<S> {
    const { configuration, log, nodeId } = this.context;
    return valuesOf(this.service, (name, setting) => {
      const key = `${this.service}.${name}`;
      const stored = configuration?.get(key) ?? setting.default;
      const value = typeof stored === 'bigint' ? Number(stored) : stored;
      if (isCount(value) && value >= minOf(setting) && value <= setting.max) return value;
      log.log(
        'warning',
        `Node ${nodeId} ignores ${key} in cmap: set an integer from ${minOf(setting)} to ${setting.max}`,
      );
      return previous[name];
    });
  }
}

interface Agreement<S extends LimitedService> {
  readonly participants: ReadonlyMap<number, Participant>;
  readonly announced: ReadonlyMap<number, Partial<LimitValues<S>>>;
  /** The members that announce no settings. */
  readonly released: readonly number[];
  readonly values: LimitValues<S>;
}

function agree<S extends LimitedService>(
  service: S,
  participants: ReadonlyMap<number, Participant>,
  own: LimitValues<S>,
): Agreement<S> {
  const announced = new Map<number, Partial<LimitValues<S>>>();
  const released: number[] = [];
  for (const [node, { announcement }] of participants) {
    const entries = attempt(() => Object.entries(JSON.parse(new TextDecoder().decode(announcement)) as object));
    if (entries === undefined) released.push(node);
    else
      announced.set(node, Object.fromEntries(entries.filter(([, value]) => isCount(value))) as Partial<LimitValues<S>>);
  }
  const values = valuesOf(service, (name, { released: fixed }) => {
    if (fixed === undefined || participants.size === 0) return own[name];
    return released.length > 0 ? fixed : Math.min(...[...announced.values()].map((one) => one[name] ?? fixed));
  });
  return { participants, announced, released, values };
}

function valuesOf<S extends LimitedService>(
  service: S,
  valueOf: (name: LimitName<S>, setting: LimitSetting) => number,
): LimitValues<S> {
  const entries = limitSettingsOf(service).map(([name, setting]) => [name, valueOf(name, setting)]);
  return Object.fromEntries(entries) as LimitValues<S>;
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value);
}

function textOf({ isBytes }: LimitSetting, value: number): string {
  return isBytes === true ? sizeText(value) : String(value);
}
