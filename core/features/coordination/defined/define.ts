import { SHARED_SERVICE_ID, USER_SERVICE_IDS, USER_SERVICE_IDS_TEXT } from '../../../base/service-table.js';
import { PluginError } from '../../../host/contract/errors.js';
import { SERVICE_NAME, describe, isRecord, type Plugin } from '../../../host/contract/plugin.js';
import { own } from '../protocol/defined.js';
import type {
  Defined,
  FullContext,
  ServiceContext,
  ServiceDefinition,
  ServiceDescription,
} from '../protocol/definition.js';
import type { Checked, UnlessId, WithInputs } from '../protocol/definition-checks.js';
import { EFFECT_HANDLERS, EFFECT_LIMITS, withEffectHandlers } from './effects/definition.js';
import { pluginOf } from './plugin.js';
import { DEFAULT_LIMITS, checkLimit } from './thread.js';
import { SYNCHRONOUS } from './transaction.js';

/** A plugin from which `cluster.service` derives the client. */
export interface Service<Changes = unknown, Reads = unknown> extends Plugin, Defined<Changes, Reads> {}

/** @internal `Timer` is any string for a service without `timers`. */
type Startable<Timer, Effect> = [Effect] extends [never] ? Timer : string extends Timer ? Effect : Timer | Effect;

const FIELDS = ['name', 'id', 'changes', 'reads', 'timers', 'effects', 'validate', 'version', 'migrate', 'limits'];

/**
 * Creates a durable, replicated service from its handlers. Export it as the default of its module. Throws a PluginError.
 *
 * Leave the type parameters to the compiler. Without an `id`, it then refuses an `async` handler, a misspelt timer and a validator of another type.
 */
export function defineService<
  Changes,
  Reads,
  Timer extends string = string,
  KnownChanges = unknown,
  KnownReads = unknown,
  Timers = unknown,
  Migrate = unknown,
  Validators = unknown,
  Id = unknown,
  EffectName extends string = never,
>(
  definition: ServiceDescription<
    Changes,
    Reads,
    Timer,
    FullContext<ServiceContext<NoInfer<UnlessId<Id, Startable<Timer, EffectName>, string>>>>
  > & { readonly effects?: Readonly<Record<EffectName, unknown>> } & Checked<
      KnownChanges,
      KnownReads,
      Timers,
      Migrate,
      Validators,
      Id
    >,
): NoInfer<Service<WithInputs<Changes, KnownChanges, Validators>, WithInputs<Reads, KnownReads, Validators>>> {
  const code = definition as Omit<ServiceDefinition, 'id'>;
  check(code);
  return pluginOf({ ...withEffectHandlers(code), id: definition.id ?? SHARED_SERVICE_ID, version: code.version ?? 1 });
}

function check(definition: ServiceDescription): void {
  const unknown = entriesOf('the argument', definition ?? null).find(([field]) => !FIELDS.includes(field));
  if (unknown !== undefined) refuse(`there is no field "${unknown[0]}"; the fields are ${FIELDS.join(', ')}`);
  const { name, id, version = 1, changes, reads, migrate } = definition;
  if (typeof name !== 'string' || !SERVICE_NAME.test(name))
    bad('name', name, 'up to 32 of a-z, 0-9, _ and -, a letter first');
  if (id !== undefined && (!Number.isInteger(id) || id < USER_SERVICE_IDS.first || id > USER_SERVICE_IDS.last))
    bad('id', id, `a whole number from ${USER_SERVICE_IDS_TEXT} that no other service of the cluster has, or none`);
  if (!Number.isInteger(version) || version < 1 || version >= 2 ** 32) bad('version', version, 'a whole number from 1');
  if (migrate !== undefined) checkHandler('migrate', migrate);
  if (migrate !== undefined && definition.version === undefined) refuse('migrate would never run: add "version: 2"');
  for (const [limit, value] of entriesOf('limits', definition.limits)) {
    if (!Object.hasOwn(DEFAULT_LIMITS, limit))
      refuse(`there is no limit "${limit}"; the limits are ${Object.keys(DEFAULT_LIMITS).join(', ')}`);
    const wanted = checkLimit(limit, value);
    if (wanted !== undefined) bad(`limits.${limit}`, value, wanted);
  }
  for (const kind of ['changes', 'reads', 'timers'] as const) {
    for (const [operation, handler] of entriesOf(kind, definition[kind])) {
      checkHandler(`${kind}.${operation}`, handler);
      if (operation === 'then') refuse(`${kind}.then would make the client look like a promise: rename it`);
      if (kind === 'reads' && own(changes, operation)) refuse(`"${operation}" is a change and a read: rename one`);
    }
  }
  for (const [effect, given] of entriesOf('effects', definition.effects)) {
    if (own(definition.timers, effect))
      refuse(`"${effect}" is a timer and an effect: rename one, or give the effect a "done"`);
    checkEffect(`effects.${effect}`, typeof given === 'function' ? { run: given } : given);
  }
  for (const [operation, schemas] of entriesOf('validate', definition.validate)) {
    if (!own({ ...changes, ...reads }, operation)) refuse(`validate.${operation} belongs to no change or read`);
    if ([schemas].flat().some((schema) => typeof Object(schema)['~standard']?.validate !== 'function'))
      bad(`validate.${operation}`, schemas, 'an array with a Standard Schema validator for each argument');
  }
}

function checkEffect(field: string, effect: unknown): void {
  if (!isRecord(effect) || typeof effect['run'] !== 'function')
    bad(field, effect, 'an async function, or an object that has one as "run"');
  if (effect['run'].constructor.name.includes('Generator')) refuse(`${field} is a generator: give an async function`);
  const fields: readonly string[] = ['run', ...EFFECT_HANDLERS, ...EFFECT_LIMITS];
  const unknown = Object.keys(effect).find((name) => !fields.includes(name));
  if (unknown !== undefined) refuse(`${field} has no field "${unknown}"; the fields are ${fields.join(', ')}`);
  for (const kind of EFFECT_HANDLERS) if (effect[kind] !== undefined) checkHandler(`${field}.${kind}`, effect[kind]);
  for (const limit of EFFECT_LIMITS) {
    if (limit === 'attempts' && effect[limit] === Infinity) continue;
    const wanted = effect[limit] === undefined ? undefined : checkLimit(limit, effect[limit]);
    if (wanted !== undefined) bad(`${field}.${limit}`, effect[limit], wanted);
  }
}

function checkHandler(field: string, handler: unknown): void {
  if (typeof handler !== 'function') bad(field, handler, 'a function');
  const { name } = handler.constructor;
  if (name !== 'Function')
    refuse(`${field} is ${name.startsWith('Async') ? 'async' : 'a generator'}, but ${SYNCHRONOUS}`);
}

function entriesOf(field: string, value: unknown = {}): [string, unknown][] {
  if (!isRecord(value)) bad(field, value, 'an object');
  return Object.entries(value);
}

function bad(field: string, found: unknown, wanted: string): never {
  refuse(`${field} is ${describe(found)}; give ${wanted}`);
}

function refuse(text: string): never {
  throw new PluginError('PLUGIN_BAD_MANIFEST', `defineService: ${text}`);
}
