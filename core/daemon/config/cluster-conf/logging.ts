import { findDirective } from '../../../base/directives/index.js';
import { SEVERITIES } from '../../../base/logger.js';
import { assignment, section, type Section } from '../directive-tree.js';
import { childrenOf, type Attribute, type ClusterElement } from './element.js';
import { assignmentsOf, copied } from './copies.js';
import { loads } from './services.js';

/** cman's log directory. */
export const LOG_DIRECTORY = '/var/log/cluster';

/** cman's logging defaults. */
const DEFAULTS = { timestamp: 'on', to_syslog: 'yes', syslog_facility: 'local4', syslog_priority: 'info' };
const FILE_DEFAULTS = { to_logfile: 'yes', logfile: `${LOG_DIRECTORY}/corosync.log`, logfile_priority: 'info' };

/** The services that replace a daemon of the cluster suite. */
const FENCE = { service: 'chorale/fence', daemon: 'fenced', subsystem: 'FENCE' };
const RESOURCE_MANAGER = { service: 'chorale/rgmanager', daemon: 'rgmanager', subsystem: 'RGMANAGER' };

/** The logging section of this daemon, and those of its subsystems and of other daemons. */
export function loggingSections(
  cluster: ClusterElement,
  services: readonly Section[],
  hasLogDirectory: boolean,
): Section[] {
  const all = childrenOf(cluster, 'logging');
  const { origin } = all[0] ?? cluster;
  const daemons = all.flatMap((logging) => childrenOf(logging, 'logging_daemon'));
  const isOwn = ({ attributes }: ClusterElement): boolean =>
    attributes.get('name')?.value === 'corosync' && !attributes.has('subsys');
  const set = [...all, ...daemons.filter(isOwn)].flatMap(({ attributes }) => [...attributes]);
  // Without the directory, the default log file would prevent the node from starting.
  const hasFile = hasLogDirectory || set.some(([key]) => key === 'logfile' || key === 'to_logfile');
  const defaults = Object.entries({ ...DEFAULTS, ...(hasFile && FILE_DEFAULTS) });
  const keys = new Map<string, Attribute>([
    ...defaults.map(([key, value]) => [key, { value, origin }] as const),
    ...set,
  ]);
  keys.delete('name');
  const subsystems = all.flatMap((logging) => [
    ...childrenOf(logging, 'logging_subsys'),
    ...childrenOf(logging, 'logger_subsys'),
  ]);
  return [
    section('logging', origin, [
      ...assignmentsOf(keys),
      ...(keys.get('debug')?.value === 'on' && !keys.has('to_stderr') ? [assignment('to_stderr', 'yes', origin)] : []),
      ...subsystems.map((element) => copied(element, 'logger_subsys')),
      ...serviceLogging(cluster, services, FENCE, keys.get('debug'), []),
      ...serviceLogging(
        cluster,
        services,
        RESOURCE_MANAGER,
        keys.get('debug'),
        resourceManagerKeys(cluster, hasLogDirectory),
      ),
      ...daemons.filter((daemon) => !isOwn(daemon)).map((element) => copied(element)),
    ]),
  ];
}

const valueOf = ({ attributes }: ClusterElement, key: string): string | undefined => attributes.get(key)?.value;

/** A service takes over the overrides of the daemon that it replaces, unless it has its own. */
function serviceLogging(
  cluster: ClusterElement,
  services: readonly Section[],
  { service, daemon, subsystem }: typeof FENCE,
  debug: Attribute | undefined,
  defaults: readonly (readonly [string, Attribute])[],
): Section[] {
  const all = childrenOf(cluster, 'logging').flatMap(({ children }) => children);
  const overrides = all.filter((element) => element.name === 'logging_daemon' && valueOf(element, 'name') === daemon);
  const origin = overrides[0]?.origin ?? defaults[0]?.[1].origin;
  if (origin === undefined || all.some((element) => valueOf(element, 'subsys')?.toUpperCase() === subsystem)) return [];
  if (!loads(services, service)) return [];
  // A subsystem does not inherit `debug`, but a daemon did.
  const keys = new Map<string, Attribute>([
    ...(debug === undefined ? [] : [['debug', debug] as const]),
    ...defaults,
    // The daemon's own section reports an unknown attribute.
    ...overrides.flatMap(({ attributes }) => [...attributes].filter(([key]) => findDirective(`logging.${key}`))),
    ['subsys', { value: subsystem, origin }],
  ]);
  keys.delete('name');
  return [section('logger_subsys', origin, assignmentsOf(keys))];
}

/** rgmanager's own log file and the deprecated attributes of `rm`. The attributes of `logging` take precedence. */
function resourceManagerKeys(cluster: ClusterElement, hasLogDirectory: boolean): [string, Attribute][] {
  const [rm] = childrenOf(cluster, 'rm');
  if (rm === undefined) return [];
  const level = valueOf(rm, 'log_level') ?? '';
  const priority = /^[0-7]$/.test(level) ? SEVERITIES[Number(level)] : undefined;
  const values = {
    logfile: hasLogDirectory ? `${LOG_DIRECTORY}/rgmanager.log` : undefined,
    syslog_facility: /^(daemon|local[0-7])$/.exec(valueOf(rm, 'log_facility') ?? '')?.[0],
    syslog_priority: priority,
    logfile_priority: priority,
  };
  const isSet = (key: string): boolean => childrenOf(cluster, 'logging').some(({ attributes }) => attributes.has(key));
  return Object.entries(values).flatMap(([key, value]) =>
    value === undefined || isSet(key) ? [] : [[key, { value, origin: rm.origin }]],
  );
}
