import { USER_SERVICE_IDS, USER_SERVICE_IDS_TEXT } from '../../base/service-table.js';
import { PluginError } from '../../host/errors.js';
import { SERVICE_NAME, definePlugin, describe, isRecord } from '../../host/plugin.js';
import type { Plugin } from '../../host/plugin.js';
import type { StatusSection } from '../../host/plugin-monitoring.js';
import { DEFINITION } from '../../protocol/sessions.js';
import { own } from '../protocol/defined.js';
import type { Defined, ServiceDefinition } from '../protocol/definition.js';
import { DefinedEngine } from './engine.js';
import { SYNCHRONOUS } from './transaction.js';
import { nodesText } from './versions.js';

/** A plugin from which `cluster.service` derives the client. */
export interface Service<Changes = unknown, Reads = unknown> extends Plugin, Defined<Changes, Reads> {}

const FIELDS = ['name', 'id', 'changes', 'reads', 'timers', 'validate', 'version', 'migrate'];

/** Creates a durable, replicated service from its handlers. Export it as the default of its module. Throws a PluginError. */
export function defineService<Changes, Reads>(
  definition: ServiceDefinition<Changes, Reads>,
): NoInfer<Service<Changes, Reads>> {
  check(definition);
  const { id, name, version = 1 } = definition;
  const code = { ...definition, version };
  const plugin = definePlugin({
    name,
    version: String(version),
    sdk: 1,
    service: { id, name },
    create: (context) => new DefinedEngine(context, code),
    monitoring: { status: statusOf },
  });
  return Object.freeze({ ...plugin, [DEFINITION]: code });
}

function statusOf({ current, upgrade, installed }: DefinedEngine): StatusSection {
  const { version, voters } = current.header;
  const newest = Math.max(version, ...voters.map((voter) => voter.version));
  const behind = nodesText(voters.filter((voter) => voter.version < newest));
  const outdated = `this node runs version ${installed.version}, and the state has version ${version}: upgrade it`;
  return {
    fields: {
      version,
      keys: current.keys.size,
      ...(behind !== '' && { upgrade: `version ${newest} is missing on ${behind}` }),
    },
    warnings: upgrade.problem !== undefined ? [upgrade.problem] : upgrade.isOutdated ? [outdated] : [],
  };
}

function check(definition: ServiceDefinition): void {
  const unknown = entriesOf('the argument', definition ?? null).find(([field]) => !FIELDS.includes(field));
  if (unknown !== undefined) refuse(`there is no field "${unknown[0]}"; the fields are ${FIELDS.join(', ')}`);
  const { name, id, version = 1, changes, reads, migrate } = definition;
  if (typeof name !== 'string' || !SERVICE_NAME.test(name))
    bad('name', name, 'up to 32 of a-z, 0-9, _ and -, a letter first');
  if (!Number.isInteger(id) || id < USER_SERVICE_IDS.first || id > USER_SERVICE_IDS.last)
    bad('id', id, `a whole number from ${USER_SERVICE_IDS_TEXT} that no other service of the cluster has`);
  if (!Number.isInteger(version) || version < 1 || version >= 2 ** 32) bad('version', version, 'a whole number from 1');
  if (migrate !== undefined) checkHandler('migrate', migrate);
  if (migrate !== undefined && definition.version === undefined) refuse('migrate would never run: add "version: 2"');
  for (const kind of ['changes', 'reads', 'timers'] as const) {
    for (const [operation, handler] of entriesOf(kind, definition[kind])) {
      checkHandler(`${kind}.${operation}`, handler);
      if (operation === 'then') refuse(`${kind}.then would make the client look like a promise: rename it`);
      if (kind === 'reads' && own(changes, operation)) refuse(`"${operation}" is a change and a read: rename one`);
    }
  }
  for (const [operation, schemas] of entriesOf('validate', definition.validate)) {
    if (!own({ ...changes, ...reads }, operation)) refuse(`validate.${operation} belongs to no change or read`);
    if ([schemas].flat().some((schema) => typeof Object(schema)['~standard']?.validate !== 'function'))
      bad(`validate.${operation}`, schemas, 'an array with a Standard Schema validator for each argument');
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
