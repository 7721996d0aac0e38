import { isDeepStrictEqual } from 'node:util';
import type { DefinedEngine } from '../../features/coordination/defined/engine.js';
import { DefinedState } from '../../features/coordination/defined/state.js';
import { TIMER_PREFIX } from '../../features/coordination/defined/timers.js';
import { Transaction, errorText } from '../../features/coordination/defined/transaction.js';
import { decodeOptional, hashOf, own } from '../../features/coordination/protocol/defined.js';
import type { Plugin } from '../../host/contract/plugin.js';
import { DEFINITION } from '../../client/protocol/sessions.js';
import { later } from './copies/ambient.js';
import { shown } from './copies/structure.js';
import { SeededUuids } from './seeded-uuids.js';

/** A state is compared at every revision up to this size, and less often in proportion above. */
const SMALL_STATE_BYTES = 4096;
const ignore = (): void => undefined;
const SILENT = { debug: ignore, info: ignore, warn: ignore, error: ignore };

/** Checks that the handlers of defined services depend only on their context, and that the replicas are equal. */
export class ServiceChecks {
  /** By service and node. */
  private readonly engines = new Map<string, DefinedEngine>();
  /** By service, revision and last piece. A node that replays its log meets its own earlier digests too. */
  private readonly digests = new Map<string, number>();

  /** Gets each handler that is not deterministic, once. Without it that is a problem. */
  warn: ((handler: string, text: string) => void) | undefined;
  private readonly warned = new Set<string>();

  constructor(private readonly report: (problem: string) => void) {}

  watched(plugin: Plugin): Plugin {
    if (!(DEFINITION in plugin)) return plugin;
    const create: Plugin['create'] = (context) => {
      const engine = plugin.create!(context) as DefinedEngine;
      this.watch(engine);
      return engine;
    };
    return { ...plugin, create };
  }

  watch(engine: DefinedEngine): void {
    const { name, context } = engine;
    this.engines.set(`${name} ${context.nodeId}`, engine);
    engine.observer = {
      run: (handle) => {
        const uuids = new SeededUuids(context.entropy);
        const first = uuids.during(handle);
        if (!this.warned.has(first.name)) this.runAgain(engine, first, uuids);
        return first;
      },
      applied: (revision) => this.compare(engine, revision),
    };
  }

  private runAgain(engine: DefinedEngine, first: Transaction, uuids: SeededUuids): void {
    const { kind, invocation } = first.input;
    const expected = outcomeOf(first);
    for (const { code, context } of this.engines.values()) {
      if ('open' in code || code.name !== engine.name || code.version !== engine.code.version) continue;
      // A deployment may bring other code with the same version.
      if (Reflect.get(code, 'source') !== Reflect.get(engine.code, 'source')) continue;
      if (kind !== 'migrate' && own<unknown>(code[kind], invocation.name) === undefined) continue;
      const host = { entropy: engine.context.entropy, warn: ignore, logOf: () => SILENT };
      const found = outcomeOf(later(() => uuids.during(() => new Transaction(code, first.input, host))));
      if (isDeepStrictEqual(found, expected)) continue;
      const text =
        `${first.name}(${invocation.args.map(decodeOptional).map(shown).join(', ')}) is not deterministic: node ${engine.context.nodeId} got ${shown(expected)}, ` +
        `but a replay on node ${context.nodeId} differs, with ${shown(found)}. Use the context's now, random and state instead of Date, Math.random and outer variables`;
      if (this.warn === undefined) return this.report(text);
      this.warned.add(first.name);
      return this.warn(first.name, text);
    }
  }

  private compare({ name, current, context }: DefinedEngine, revision: number): void {
    if (revision % Math.ceil((1 + current.keys.storedBytes) / SMALL_STATE_BYTES) !== 0) return;
    const records = [...current.snapshot()];
    const digest = hashOf(Buffer.concat(records));
    const key = `${name} ${revision} ${current.header.head}`;
    const where = `service ${name} on node ${context.nodeId} at revision ${revision}`;
    if ((this.digests.get(key) ?? digest) !== digest) this.report(`${where} differs from another replica`);
    this.digests.set(key, digest);
    const loaded = new DefinedState();
    for (const record of records) loaded.load(record);
    if (!isDeepStrictEqual(contentsOf(loaded), contentsOf(current))) this.report(`${where} differs from its snapshot`);
  }
}

function contentsOf({ keys, due }: DefinedState): object {
  return [[...keys.entries.values()], keys.storedBytes, keys.heapBytes, keys.keptBytes, due];
}

function outcomeOf({ result, writes }: Transaction): object {
  if (result instanceof Error) return { error: errorText(result).replace(/ \(\S+\)$/, '') };
  const written = Array.from(writes.entries.values(), ({ key, value }) => [
    key,
    key.startsWith(TIMER_PREFIX) ? hashOf(value) : decodeOptional(value),
  ]);
  return { result: decodeOptional(result), writes: Object.fromEntries(written) };
}
