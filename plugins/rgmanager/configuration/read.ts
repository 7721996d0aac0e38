import { childrenOf, type ClusterElement } from 'chorale/sdk/engine';
import { builtInTypes } from './built-in-types.js';
import { Definitions } from './definitions.js';
import { domainsOf } from './domains.js';
import { Findings, quoted } from './findings.js';
import type { ResourceTypes } from './resource-type.js';
import type { Source } from './source.js';
import { Trees, limitOf, type Place } from './trees.js';
import {
  EMPTY_CONFIGURATION,
  type FailoverDomain,
  type RmConfiguration,
  type RmSettings,
  type Service,
} from './types.js';

/** The children of `<rm>` that are not resource trees. */
export const SECTIONS = ['failoverdomains', 'resources', 'resource-defaults', 'events'];

const RM_ATTRIBUTES = [
  ...['disabled', 'status_poll_interval', 'status_child_max', 'agent_directory', 'ocf_root', 'fencing'],
  ...['central_processing', 'transition_throttling', 'statusmax', 'log_level', 'log_facility'],
];
/** The original's protocol has 64 bytes for a name and its terminator. */
const MAX_NAME_BYTES = 63;
const MIN_POLL_MS = 100;
const MAX_POLL_MS = 86_400_000;

type Domains = ReadonlyMap<string, FailoverDomain | undefined>;

/** Reads the `<rm>` section. It reports every problem, and leaves out the services that an error concerns. */
export function readConfiguration(source: Source, types: ResourceTypes = builtInTypes()): RmConfiguration {
  const findings = new Findings(source);
  const rm = childrenOf([source.root], 'rm');
  if (rm.length === 0) return EMPTY_CONFIGURATION;
  for (const extra of rm.slice(1)) findings.error(extra, 'there are several: merge them into one');
  const settings = settingsOf(rm[0]!, findings);
  for (const event of childrenOf(childrenOf(rm, 'events'), 'event'))
    findings.error(
      event,
      'S-Lang event scripts are not supported: remove it, and place services with failover domains, depend and exclusive',
    );
  const domains = domainsOf(source.root, findings);
  const trees = new Trees(new Definitions(rm, types, findings), findings, settings.statusPollMs);
  const tops = rm.flatMap(([, , children]) => children).filter(([name]) => !SECTIONS.includes(name));
  const places = tops.map((element) => trees.place(element));
  const services = new Map<Service, ClusterElement>();
  const invalid = new Set<string>();
  for (const [at, place] of places.entries()) {
    const [type, { ref, name = ref, address = name }] = tops[at]!;
    const service = place && serviceOf(place, trees, domains, findings);
    if (service !== undefined) services.set(service, place!.element);
    else invalid.add(place?.definition.id ?? `${type}:${address?.trim() ?? ''}`);
  }
  checkDependencies(services, invalid, findings);
  return {
    ...settings,
    domains: [...domains.values()].filter((domain) => domain !== undefined),
    services: [...services.keys()].filter(({ name }) => !invalid.has(name)),
    invalidServices: [...invalid],
    errors: findings.list('errors'),
    warnings: findings.list('warnings'),
    types,
  };
}

function settingsOf(rm: ClusterElement, findings: Findings): RmSettings {
  findings.warnOfUnknown(rm, RM_ATTRIBUTES);
  const values = findings.values(rm);
  const pollMs = values.timeMs('status_poll_interval') ?? EMPTY_CONFIGURATION.statusPollMs;
  const isInRange = pollMs >= MIN_POLL_MS && pollMs <= MAX_POLL_MS;
  if (!isInRange) findings.error(rm, 'status_poll_interval must be between 0.1 seconds and a day');
  values.choice('fencing', ['yes', 'no']);
  if (values.flag('central_processing') === true)
    findings.warn(rm, 'central_processing has no effect: the built-in rules place services, and no S-Lang script runs');
  if ('transition_throttling' in rm[1])
    findings.warn(rm, 'transition_throttling has no effect: remove it, because no central event loop runs');
  if ('statusmax' in rm[1]) findings.warn(rm, 'statusmax has no effect: write status_child_max');
  return {
    isDisabled: values.flag('disabled') ?? false,
    statusPollMs: isInRange ? pollMs : EMPTY_CONFIGURATION.statusPollMs,
    statusChildMax: values.count('status_child_max', 1) ?? EMPTY_CONFIGURATION.statusChildMax,
    attributes: rm[1],
  };
}

function serviceOf(place: Place, trees: Trees, domains: Domains, findings: Findings): Service | undefined {
  const { element, definition } = place;
  const { id, type } = definition;
  const errors = findings.errorCount;
  const root = trees.build(place);
  if (element[0] === 'ocf' || element[0] === 'systemd') findings.error(element, 'put it into a <service>');
  if (new TextEncoder().encode(id).length > MAX_NAME_BYTES || /\p{Cc}/u.test(id))
    findings.error(
      element,
      `with "${element[0]}:", a name has at most ${MAX_NAME_BYTES} bytes, all printable: change it`,
    );
  const written = { ...definition.defaults?.[1], ...definition.element[1], ...root.parameters };
  const values = findings.values(element, written);
  const [domainName = '', depend = ''] = [written['domain']?.trim(), written['depend']?.trim()];
  const domain = domains.get(domainName);
  if (domainName !== '' && !domains.has(domainName)) {
    const hint = findings.suggest(domainName, domains.keys());
    findings.warn(element, `the failover domain ${quoted(domainName)} is not defined, so any node may run it${hint}`);
  }
  const restartLimit = limitOf(values, 'max_restarts', 'restart_expire_time');
  const mode = values.choice('depend_mode', ['hard', 'soft']) ?? 'hard';
  const service: Service = {
    name: id,
    ...(domain && { domain }),
    autostart: values.flag('autostart') ?? true,
    exclusive: values.flag('exclusive') ?? false,
    recovery: values.choice('recovery', ['restart', 'relocate', 'disable', 'restart-disable']) ?? 'restart',
    ...(restartLimit && { restartLimit }),
    ...(depend !== '' && { depend: { service: depend.includes(':') ? depend : `service:${depend}`, mode } }),
    priority: values.count('priority', 0, 100) ?? 0,
    hardRecovery: values.flag('hardrecovery') ?? false,
    retries: values.flag('retry') ?? true,
    fencesOnStopFailure: values.flag('fence_on_stop_failure') ?? false,
    canMigrate: root.children.length === 0 && root.actions.some(({ name }) => name === 'migrate'),
    initOnAdd: type.initOnAdd ?? true,
    destroyOnDelete: type.destroyOnDelete ?? true,
    root,
  };
  const hasInvalidDomain = domains.has(domainName) && domain === undefined;
  return findings.errorCount > errors || hasInvalidDomain ? undefined : service;
}

/** Adds to `invalid` each service whose chain of dependencies is broken or circular. */
function checkDependencies(
  services: ReadonlyMap<Service, ClusterElement>,
  invalid: Set<string>,
  findings: Findings,
): void {
  const byName = new Map<string, Service>();
  for (const [service, element] of services) {
    if (byName.has(service.name)) {
      findings.error(element, 'it is at the top of two trees: remove one');
      invalid.add(service.name);
    }
    byName.set(service.name, service);
  }
  const valid = new Set<string>();
  for (const first of services.keys()) {
    const chain = new Set<string>();
    let service: Service | undefined = first;
    while (service?.depend !== undefined && !valid.has(service.name) && !invalid.has(service.name)) {
      const wanted: string = service.depend.service;
      const element = services.get(service)!;
      chain.add(service.name);
      if (chain.has(wanted)) findings.error(element, `it depends on itself through ${wanted}: remove a depend`);
      else if (!byName.has(wanted) && !invalid.has(wanted))
        findings.error(
          element,
          `it depends on ${quoted(wanted)}, which is not defined${findings.suggest(wanted, byName.keys())}`,
        );
      service = chain.has(wanted) ? undefined : byName.get(wanted);
    }
    for (const name of chain) (service === undefined || invalid.has(service.name) ? invalid : valid).add(name);
  }
}
