import { sameBytes } from '../../../../base/bytes.js';
import { FROM_FILE } from '../../../../base/passwords.js';
import { predatesSettingsRecord } from '../../../../migrations/log-rules/timers.js';
import { DURABLE } from '../../../../replication/durable/mode.js';
import { Entry } from '../../engine/map/entry.js';
import { FAILED_MS, NO_BYTES, decodeOptional, invocationOf } from '../../protocol/defined.js';
import { Invocation } from '../../protocol/defined.proto.js';
import { RESULT_PREFIX } from '../../protocol/idempotency.js';
import type { DefinedEngine } from '../engine.js';
import { environmentOf } from '../environment.js';
import type { Ability } from './messages.proto.js';

/** The results of idempotency keys are hidden from handlers and operators, and none has an empty key. */
const RECORD_KEY = RESULT_PREFIX;

/**
 * Tells whether this node has the settings that the effects need. A backup has no settings, so the state records their names with the
 * id of its history. A restore begins another history, in which those names are required until an executor has had them.
 */
export class NeededSettings {
  /** The setting that an effect from a backup without the record has tried to read. */
  private miss: { readonly name: string; readonly key: string } | undefined;

  constructor(private readonly host: DefinedEngine) {}

  /** The settings that this node's configuration gives, directly or as a file. */
  get names(): string[] {
    const keys = Object.keys({ ...this.host.context.settings, ...this.section });
    return [...new Set(keys.map(nameOf))].sort();
  }

  get problem(): string | undefined {
    const { section } = this;
    const unreadable = Object.keys(section).filter((key) => !Object.hasOwn(section, nameOf(key)));
    if (unreadable.length > 0) return `it cannot read ${unreadable.join(', ')}: correct that, and reload`;
    const lacking = this.lacking.join(', ');
    if (lacking === '') return undefined;
    return `the restored state needs settings that it lacks: add ${lacking} to service_settings, and push the file`;
  }

  /** The write that brings the record up to date, if it needs one. */
  get update(): Entry | undefined {
    if (this.host.code.effects === undefined || this.lacking.length > 0) return undefined;
    const { names, history, record } = this;
    const value =
      names.length === 0 ? NO_BYTES : Invocation.encode({ ...invocationOf('', [history, names]), delayMs: FAILED_MS });
    if (sameBytes(value, record ?? NO_BYTES)) return undefined;
    // An executor that has missed a push must not erase the names with which other nodes run the effects.
    const reports = [...this.host.effectRuns.reports.values()];
    const hasFewer = reports.some(({ ability }) => (ability?.settings.length ?? 0) > names.length);
    return hasFewer && record !== undefined ? undefined : new Entry(RECORD_KEY, value, 0);
  }

  /** If a backup has no record, only a run can show whether its effect needs settings. */
  areUnknownFor(timer: Invocation): boolean {
    const { origin } = this.host[DURABLE]!.replica.currentEntry;
    return predatesSettingsRecord(timer) && origin !== this.history && this.names.length === 0;
  }

  missed(name: string, key: string): void {
    this.miss = { name, key };
  }

  private get section(): Readonly<Record<string, string>> {
    return environmentOf(this.host.context)?.settings() ?? {};
  }

  private get history(): number {
    return this.host[DURABLE]!.replica.lastStart?.history.id ?? 0;
  }

  private get record(): Uint8Array | undefined {
    return this.host.current.keys.get(RECORD_KEY)?.value;
  }

  private get lacking(): string[] {
    const { record, miss, names } = this;
    if (miss !== undefined && names.length === 0 && this.host.current.due.has(miss.key)) return [miss.name];
    if (record === undefined) return [];
    const [history, needed] = Invocation.view(record).args.map(decodeOptional) as [number, string[]];
    return history === this.history ? [] : needed.filter((name) => !names.includes(name));
  }
}

/**
 * The settings that a member lacks, although they are in the most common list of names. Of equally common lists the longer one counts.
 * The union of all lists would leave no other candidate beside a node with a setting of its own, such as a proxy.
 */
export function missingSettings({ settings }: Ability, members: readonly Ability[]): string[] {
  const lists = members.map((member) => member.settings).filter(({ length }) => length > 0);
  const countOf = (list: string[]): number => lists.filter((other) => String(other) === String(list)).length;
  const missingOf = (list: string[]): string[] => list.filter((name) => !settings.includes(name));
  if (lists.every((list) => missingOf(list).length === 0)) return [];
  const [usual] = lists.toSorted(
    (a, b) => countOf(b) - countOf(a) || b.length - a.length || missingOf(a).length - missingOf(b).length,
  );
  return missingOf(usual!);
}

function nameOf(key: string): string {
  return key.endsWith(FROM_FILE) ? key.slice(0, -FROM_FILE.length) : key;
}
