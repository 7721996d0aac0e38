import type { ContainerModule } from './container.js';
import type { Clock } from '../../base/clock.js';
import type { ConfigurationView } from '../../base/configuration.js';
import type { Entropy } from '../../base/entropy.js';
import type { Files } from '../../base/files.js';
import type { ServiceWork } from '../../base/fencing.js';
import type { Logger } from '../../base/logger.js';
import type { ServiceConnection } from '../../client/protocol/service-connection.js';
import type { ServiceDisk } from '../../base/service-disk.js';
import { USER_SERVICE_IDS_TEXT } from '../../base/service-table.js';
import type { Store } from '../../base/store.js';
import type { Turns } from '../../base/turns.js';
import type { Authority } from '../authority/authority.js';
import type { ClusterView } from './durability.js';
import { definitionOf } from './engine-module.js';
import { PluginError } from './errors.js';
import type { Losses } from './losses.js';
import type { NodeReferences } from './node-references.js';
import type { MissedRings } from '../sync/missed-rings.js';
import type { PluginCode } from './plugin-code.js';
import type { PluginMachine } from './plugin-machine.js';
import type { PluginMonitoring } from './plugin-monitoring.js';
import { SERVICE_ID_LIMIT, type ServiceEngine } from './service-engine.js';
import type { RingExtensionName, ServiceRing } from './service-ring.js';
import { capabilityNameOf } from './tokens.js';

/** The version of the plugin API. The major number changes with incompatible changes. */
export const SDK_VERSION = { major: 1, minor: 0 } as const;

/** The keys of the plugin's `service` section besides name and ver. */
export type PluginSettings = Readonly<Record<string, string>>;

/** The quorum state of this node. */
export interface QuorumView {
  /**
   * Whether this node's partition may act. It becomes true at the end of a synchronization, and false as soon as the surviving members
   * are too few. In a plugin's context it follows the `Authority`, so at most one partition has it, also without a quorum provider.
   */
  readonly quorate: boolean;
  /** Whether the last synchronized ring was quorate when it ended. This ranks its state when partitions merge. Default: `quorate`. */
  readonly wasQuorate?: boolean;
  /**
   * The partition cannot have used its quorum yet. A state that has never been quorate does not become so meanwhile, and therefore
   * loses a merge with one that has.
   *
   * @internal
   */
  readonly isProvisional?: boolean;
}

/** The argument of `create`: all dependencies of an engine. A module injects the same ones through `tokens`. */
export interface PluginContext {
  readonly nodeId: number;
  /** Its timers end when the plugin is unloaded. */
  readonly clock: Clock;
  /** For long work. Every node gives it; `turnsOf` also serves a context that a test has built without it. */
  readonly turns?: Turns;
  readonly entropy: Entropy;
  readonly store: Store;
  /** The service's own directory, where a durable engine has its log. Missing if the node was built without the capability `disk`. */
  readonly disk?: ServiceDisk;
  /** @internal The directory for the state of an engine in memory while it is stopped. Missing without the capability of that name. */
  readonly snapshotDisk?: ServiceDisk | undefined;
  /** @internal Every node gives it, but a context that a test has built may lack it. */
  readonly missedRings?: MissedRings;
  /** The machine's name, address and wall clock. */
  readonly machine: PluginMachine;
  readonly log: Logger;
  readonly ring: ServiceRing;
  readonly settings: PluginSettings;
  readonly quorum: QuorumView;
  /** Whether this node may act. Every node gives it; `authorityOf` also serves a context that a test has built without it. */
  readonly authority?: Authority;
  /** The votes of the nodes, for a durable engine. */
  readonly cluster?: ClusterView;
  /** The manifests that `chorale plugin restart --fresh` has replaced: the last of each version, the latest first. */
  readonly replaced?: readonly object[] | undefined;
  /** @internal Only for a user's plugin. */
  readonly code?: PluginCode | undefined;
  /** @internal The node's cmap, for an engine that also runs on a node without the capability `configuration`. */
  readonly configuration?: ConfigurationView | undefined;
  /** @internal The capability of that name, for a defined service, which also runs on a node without it. */
  readonly serviceEnvironment?: unknown;
  /** @internal Why the ring must carry no secret, code or command now, with the remedy. Missing on a node without a file. */
  readonly exposure?: (() => string | undefined) | undefined;
  /** @internal The capability of that name, which only the simulator provides. */
  readonly replicaObserver?: unknown;
  /** @internal Forms a new ring of the same members, so that they receive the engine's changed announcement. */
  synchronizeAgain?(): void;
  /** @internal Counts and logs an exception after which the engine goes on. */
  reportBug?(what: string, error: unknown): void;
  /** @internal The `localWork` of this node's engines. */
  localWork?(): readonly ServiceWork[];
  /** Returns a capability of the node or of another plugin. The manifest must list it in `requires`. */
  capability<T>(name: string): T;
  /** The engine of a service that this one can do without; undefined while it is not loaded. Do not keep it: it may be restarted. */
  service?<T>(name: string): T | undefined;
}

/** The input of a plugin's `check`, which runs without a node. */
export interface CheckedPlugin {
  readonly settings: PluginSettings;
  readonly files: Files;
}

/** The default export of a plugin's `hostCheck` module. `choraled -t` fails if it reports an error. */
export type HostCheck = (configuration: Pick<ConfigurationView, 'get' | 'keys'>) => Promise<{
  readonly errors: readonly string[];
  /** Settings that work, but can do harm. `choraled -t` warns of them. As with errors, a push needs `--force`. */
  readonly hazards?: readonly string[];
  readonly warnings: readonly string[];
}>;

/** The check of a bundled plugin. */
export type BundledHostCheck = (
  configuration: Parameters<HostCheck>[0],
  about?: CheckedPlugin,
) => Promise<
  Awaited<ReturnType<HostCheck>> & {
    /** A finding says that both sides of a partition can be quorate, and so replaces the general warning of that. */
    readonly reportsOverlap?: boolean;
    /** Warnings of parameters that an agent does not declare. A push that adds one needs `--force`. */
    readonly unknownParameters?: readonly string[];
  }
>;

/** Describes a plugin and its requirements. `definePlugin` validates it. */
export interface PluginManifest<Client = unknown> {
  /** The name shown in logs and status, usually the package name. */
  readonly name: string;
  /** The version of the plugin's code, shown in logs and status. */
  readonly version: string;
  /** The SDK it was written for: a major number (1) or a minimum version ('1.0', '^1.0'). */
  readonly sdk: number | string;
  /** The service id on the ring and the name clients connect to. Third-party plugins take an id from `USER_SERVICE_IDS`. */
  readonly service: { readonly id: number; readonly name: string };
  /**
   * Required capabilities: service names or capabilities of other plugins, which are then created first, or capabilities of the node
   * (`processes`, `configuration` ...).
   */
  readonly requires?: readonly string[];
  /** The capabilities that the module binds with `capability(name)`. The engine is always provided, under the service name. */
  readonly provides?: readonly string[];
  /** @internal Further services that a daemon loads and unloads with this one. It must also work without them. */
  readonly auxiliaries?: readonly Plugin[];
  /** Extensions of the ring that the engine needs. On a ring without one of them the plugin does not load. */
  readonly ringExtensions?: readonly RingExtensionName[];
  /** Its first program must start without delay. A starting daemon then waits for its process helper before it joins a ring. */
  readonly urgentProcesses?: boolean;
  /** @internal Its replicated state has commands or code to run, so a reload must not let outsiders read or forge the ring. */
  readonly carriesCommands?: boolean;
  /** Binds `tokens.ServiceEngine`: see `engineModule`. Give either this or `create`. */
  readonly module?: ContainerModule;
  /** Creates the engine. Give either this or `module`. */
  readonly create?: (context: PluginContext) => ServiceEngine;
  /** For `choraled -t`, a push and `chorale doctor`: validates the files that the engine reads at startup, and returns one line per problem. */
  readonly check?: (about: CheckedPlugin) => readonly string[];
  /** For checks that run programs: the module that exports a `HostCheck`. A running daemon never imports it. */
  readonly hostCheck?: URL;
  /** For `chorale node remove` and `chorale recover`: finds a node in the plugin's own sections of corosync.conf. */
  readonly nodeReferences?: NodeReferences;
  /**
   * The work and data that a push, a reload or an unload would end, so that it needs `--force`. Default: the workloads of an engine with
   * `drainNode`, and any state.
   */
  losses?(...about: Parameters<Losses>): readonly string[];
  /** Creates the client API from a connection to the service. */
  readonly client?: (connection: ServiceConnection) => Client;
  /** By command name: the module whose default export adds it to `chorale` (see `chorale/sdk/cli`). The daemon never imports it. */
  readonly commands?: Readonly<Record<string, URL>>;
  /** Its status section, metrics, HTTP operations and section of the web page. */
  readonly monitoring?: PluginMonitoring;
}

/** A validated manifest. */
export type Plugin<Client = unknown> = PluginManifest<Client>;

/**
 * Validates and returns a manifest. Export the result as the default of the plugin's module. Throws a PluginError that names the
 * invalid field and the expected value.
 */
export function definePlugin<Client>(manifest: PluginManifest<Client>): Plugin<Client> {
  checkManifest(manifest, 'definePlugin');
  return Object.freeze(withModuleNames(manifest));
}

/** The host orders and restarts plugins by names, so the manifest gets those of the tokens in its module. */
function withModuleNames<Client>(manifest: PluginManifest<Client>): PluginManifest<Client> {
  const definition = definitionOf(manifest.module);
  if (definition === undefined) return manifest;
  const { service, requires = [], provides = [] } = manifest;
  const namesOf = (list: readonly unknown[]): string[] => list.flatMap((token) => capabilityNameOf(token) ?? []);
  const used = namesOf(Object.values(definition.uses ?? {})).filter((name) => !provides.includes(name));
  const provided = namesOf(definition.provides ?? []).filter((name) => name !== service.name);
  return {
    ...manifest,
    requires: [...new Set([...requires, ...used])],
    provides: [...new Set([...provides, ...provided])],
  };
}

const NAME = /^[a-z@][a-z0-9@/._-]*$/;
export const SERVICE_NAME = /^[a-z][a-z0-9_-]{0,31}$/;
const SDK_RANGE = /^\^?(\d+)(?:\.(\d+))?(?:\.\d+)?$/;

type Rule = readonly [wanted: string, holds: (value: unknown) => boolean];
type Rules = Readonly<Record<string, Rule>>;

const ofType = (type: string, wanted: string): Rule => [wanted, (value) => typeof value === type];
const matching = (form: RegExp, wanted: string): Rule => [
  wanted,
  (text) => typeof text === 'string' && form.test(text),
];
const optional = ([wanted, holds]: Rule): Rule => [wanted, (value) => value === undefined || holds(value)];
export const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const TEXT = ofType('string', 'a text');
const FUNCTION = ofType('function', 'a function');
const OBJECT = optional(['an object', isRecord]);
const ARRAY = optional(['an array', Array.isArray]);
const NAMES = optional(['an array of names', Array.isArray]);
const SHORT_NAME = matching(SERVICE_NAME, 'up to 32 of a-z, 0-9, _ and -, a letter first');
const UNIQUE_NAME = matching(/^[a-z][a-z0-9_]*$/, 'a unique name of a-z, 0-9 and _, a letter first');
const FILE: Rule = [
  "the URL of a file, like new URL('./file.js', import.meta.url)",
  (value) => value instanceof URL && value.protocol === 'file:',
];

/** The fields that are checked after `sdk`, because another SDK may have other rules for them. */
const MANIFEST: Rules = {
  service: ['{ id, name }', isRecord],
  requires: NAMES,
  provides: NAMES,
  auxiliaries: ARRAY,
  ringExtensions: NAMES,
  urgentProcesses: optional(ofType('boolean', 'true or false')),
  carriesCommands: optional(ofType('boolean', 'true or false')),
  module: optional([
    'an inversify ContainerModule that binds tokens.ServiceEngine',
    (module) => typeof Object(module).load === 'function',
  ]),
  create: optional(ofType('function', 'a function that creates the engine from its context')),
  check: optional(ofType('function', 'a function that returns one line per problem')),
  hostCheck: optional(FILE),
  nodeReferences: optional(FUNCTION),
  losses: optional(FUNCTION),
  client: optional(ofType('function', 'a function that creates the client from a connection')),
  commands: OBJECT,
  monitoring: OBJECT,
};
const FIELDS = ['name', 'version', 'sdk', ...Object.keys(MANIFEST)];
const MONITORING = {
  status: optional(FUNCTION),
  metrics: ARRAY,
  lists: ARRAY,
  operations: OBJECT,
  page: optional(FILE),
};
const METRIC_TYPE = matching(/^(counter|gauge)$/, '"counter" or "gauge"');
const COLUMNS: Rule = ['an array of texts', (list) => Array.isArray(list) && list.length > 0 && list.every(TEXT[1])];
const ENTRIES = {
  metrics: { name: UNIQUE_NAME, type: METRIC_TYPE, help: TEXT, samples: FUNCTION },
  lists: { name: UNIQUE_NAME, title: TEXT, columns: COLUMNS, size: FUNCTION, entries: FUNCTION },
};

/** Checks that `value` is a manifest for this SDK, or throws a PluginError. `where`, the plugin's file or name, prefixes the message. */
export function checkManifest(value: unknown, where: string): asserts value is Plugin {
  if (!isRecord(value)) {
    throw new PluginError(
      'PLUGIN_NOT_A_PLUGIN',
      `${where}: ${describe(value)} is not a plugin. Export definePlugin({ name, version, sdk, service, create }) as the default.`,
    );
  }
  const manifest = value as unknown as PluginManifest;
  const bad = (text: string): PluginError => new PluginError('PLUGIN_BAD_MANIFEST', `${where}: ${text}.`);
  const check: Check = (field, found, [wanted, holds]) => {
    if (!holds(found)) throw bad(`${field} is ${describe(found)}; give ${wanted}`);
  };
  const unknown = Object.keys(value).find((key) => !FIELDS.includes(key));
  if (unknown !== undefined) throw bad(`a manifest has no field "${unknown}"; its fields are ${FIELDS.join(', ')}`);
  check('name', manifest.name, matching(NAME, 'the name of the package or folder, like "my-engine"'));
  check('version', manifest.version, matching(/./s, 'the version of the plugin as text, like "1.0.0"'));
  checkSdk(manifest.sdk, `${where} (${manifest.name} ${manifest.version})`);
  checkFields('', manifest, MANIFEST, check);
  const { service, module, create, commands = {}, monitoring = {} } = manifest;
  check('service.name', service.name, SHORT_NAME);
  if (!Number.isInteger(service.id) || service.id < 0 || service.id >= SERVICE_ID_LIMIT) {
    throw new PluginError(
      'PLUGIN_ID_OUT_OF_RANGE',
      `${where}: service.id is ${describe(service.id)}; give a whole number from ${USER_SERVICE_IDS_TEXT} ` +
        'that no other service of the cluster has.',
    );
  }
  if (module && create) throw bad('both module and create are given; give one of them');
  if (!module && !create) throw bad('neither module nor create is given; give one of them');
  for (const field of ['requires', 'provides', 'ringExtensions'] as const) {
    const names = manifest[field] ?? [];
    names.forEach((name, index) => check(`${field}[${index}]`, name, matching(/./s, 'a name')));
    check(field, names, ['every name once', () => new Set(names).size === names.length]);
  }
  for (const [name, url] of Object.entries(commands)) {
    check('a name in commands', name, SHORT_NAME);
    check(`commands.${name}`, url, FILE);
  }
  checkMonitoring(monitoring, check);
}

type Check = (field: string, found: unknown, rule: Rule) => void;

function checkFields(prefix: string, fields: object = {}, rules: Rules, check: Check): void {
  for (const [name, rule] of Object.entries(rules)) check(prefix + name, Reflect.get(fields, name), rule);
}

function checkMonitoring(monitoring: PluginMonitoring, check: Check): void {
  const isKnown = Object.keys(monitoring).every((key) => Object.hasOwn(MONITORING, key));
  check('monitoring', monitoring, ['only status, metrics, lists, operations and page', () => isKnown]);
  checkFields('monitoring.', monitoring, MONITORING, check);
  for (const [name, run] of Object.entries(monitoring.operations ?? {}))
    check(`monitoring.operations.${name}`, run, FUNCTION);
  for (const kind of ['lists', 'metrics'] as const) {
    monitoring[kind]?.forEach((entry, index, all) => {
      const field = `monitoring.${kind}[${index}]`;
      check(field, entry, OBJECT);
      checkFields(`${field}.`, entry, ENTRIES[kind], check);
      check(`${field}.name`, entry.name, [
        UNIQUE_NAME[0],
        (name) => all.findIndex((one) => one.name === name) === index,
      ]);
    });
  }
}

function checkSdk(sdk: unknown, where: string): void {
  const match = SDK_RANGE.exec(String(sdk));
  const { major, minor } = SDK_VERSION;
  if (match === null || (typeof sdk !== 'number' && typeof sdk !== 'string')) {
    throw new PluginError(
      'PLUGIN_BAD_MANIFEST',
      `${where}: sdk is ${describe(sdk)}; give the SDK's major number (${major}) or the minimum version ("${major}.${minor}").`,
    );
  }
  if (Number(match[1]) !== major || Number(match[2] ?? 0) > minor) {
    const newer = Number(match[1]) > major || (Number(match[1]) === major && Number(match[2] ?? 0) > minor);
    throw new PluginError(
      'PLUGIN_WRONG_SDK',
      `${where} is written for SDK ${String(sdk)}, this is SDK ${major}.${minor}: ` +
        (newer ? 'install a newer Chorale or an older plugin.' : 'install a newer version of the plugin.'),
    );
  }
}

/** Describes a value briefly, with its type, for an error message. */
export function describe(value: unknown): string {
  if (value === undefined) return 'missing';
  if (value === null) return 'null';
  if (typeof value === 'string') return JSON.stringify(value.length > 60 ? `${value.slice(0, 60)}...` : value);
  if (typeof value === 'function') return value.name ? `the function ${value.name}` : 'a function';
  if (Array.isArray(value)) return `an array (${value.length === 0 ? 'empty' : value.map(String).join(', ')})`;
  if (typeof value === 'object') return `an object with ${Object.keys(value).join(', ') || 'no fields'}`;
  return `the ${typeof value} ${String(value)}`;
}
