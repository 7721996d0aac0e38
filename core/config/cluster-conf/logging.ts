import { assignment, section } from '../directive-tree.js';
import type { Section } from '../directive-tree.js';
import { isFenceService } from '../fencing.js';
import { childrenOf } from './element.js';
import type { Attribute, ClusterElement } from './element.js';
import { assignmentsOf, copied } from './copies.js';

/** cman's log directory. */
export const LOG_DIRECTORY = '/var/log/cluster';

/** cman's logging defaults. */
const DEFAULTS = { timestamp: 'on', to_syslog: 'yes', syslog_facility: 'local4', syslog_priority: 'info' };
const FILE_DEFAULTS = { to_logfile: 'yes', logfile: `${LOG_DIRECTORY}/corosync.log`, logfile_priority: 'info' };

/** The logging section of this daemon, and those of its subsystems and of other daemons. */
export function loggingSections(cluster: ClusterElement, hasLogDirectory: boolean): Section[] {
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
      ...fenceLogging(cluster, daemons, keys.get('debug')),
      ...daemons.filter((daemon) => !isOwn(daemon)).map((element) => copied(element)),
    ]),
  ];
}

/** The fence service replaces fenced, and takes over its overrides unless it has its own. */
function fenceLogging(cluster: ClusterElement, daemons: readonly ClusterElement[], debug?: Attribute): Section[] {
  const valueOf = ({ attributes }: ClusterElement, key: string): string | undefined => attributes.get(key)?.value;
  const overrides = daemons.filter((daemon) => valueOf(daemon, 'name') === 'fenced');
  const all = childrenOf(cluster, 'logging').flatMap(({ children }) => children);
  if (overrides.length === 0 || all.some((element) => valueOf(element, 'subsys')?.toUpperCase() === 'FENCE')) return [];
  if (!childrenOf(cluster, 'service').some((service) => isFenceService(valueOf(service, 'name')))) return [];
  const { origin } = overrides[0]!;
  // A subsystem does not inherit `debug`, but a daemon did.
  const keys = new Map<string, Attribute>([
    ...(debug === undefined ? [] : [['debug', debug] as const]),
    ...overrides.flatMap(({ attributes }) => [...attributes]),
    ['subsys', { value: 'FENCE', origin }],
  ]);
  keys.delete('name');
  return [section('logger_subsys', origin, assignmentsOf(keys))];
}
