import { dirname, isAbsolute, resolve } from 'node:path';
import { pathOfSource } from '../../base/config-source-name.js';
import { accessOf } from './access.js';
import { entriesOf } from './entries.js';
import { encryptionOf } from './encryption.js';
import { isFenceService, storeFencing } from './fencing.js';
import { interfaceOf } from './interface.js';
import { linksOf, warnOfLinkKeys } from './links.js';
import { loggingOf } from './logging.js';
import { checkManaged } from './managed.js';
import { applyNodeSettings } from './node-settings.js';
import { nodeListOf } from './nodes.js';
import { quorumOf, withProvider } from './quorum.js';
import { NameResolver } from './resolve.js';
import { ringsOf } from './rings.js';
import { satelliteNodeList, satelliteOf, satellitesOf } from './satellites.js';
import { SectionReader } from './section-reader.js';
import { serviceSettingsOf } from './service-settings.js';
import { systemOf } from './system.js';
import { countForToken, tuningOf } from './tuning.js';
import { resolveIds } from './users.js';
import type { Collected, ServiceSection } from './collect.js';
import type { Environment } from './environment.js';
import type { Origin, Report } from './errors.js';
import type { ClusterConfig, IpVersion, ServiceConfig, TotemConfig, TransportName } from './model.js';
import type { ConfigStore } from './store.js';

/** knet fragments frames itself, so it accepts the maximum frame size. */
const KNET_NETMTU = 65_536;

/**
 * Builds the model from collected directives: computes automatic values, resolves names, and runs the checks that involve several
 * keys. All checks run before it throws.
 * @throws ConfigError with all problems of the report
 */
export async function buildConfig(
  collected: Collected,
  file: string,
  environment: Environment,
  report: Report,
): Promise<ClusterConfig> {
  const { store } = collected;
  const whole: Origin = { file, line: 0 };
  let logging = loggingOf(store, environment.workingDirectory, report);
  let system = systemOf(store, environment, report);
  const host = system.instance === undefined ? environment : { ...environment, instance: system.instance };
  const resolver = new NameResolver(environment);
  const readerOf = <Name extends string>(name: Name) => {
    const origin = collected.sections.get(name);
    return origin && new SectionReader(name, origin, store, host, report);
  };
  const satelliteSection = readerOf('satellite');
  const satellitesSection = readerOf('satellites');
  const ringsSection = readerOf('rings');
  const satellite = satelliteSection && satelliteOf(satelliteSection, collected.nodes);
  const transport = satellite === undefined ? transportOf(store) : 'udpu';
  // With a misspelled key the node would default to knet and form a cluster of its own.
  if (satellite === undefined && !store.has('totem.transport')) report.promoteSuggestion('totem', 'totem.transport');
  const ipVersion = ipVersionOf(store, transport);
  if (!store.has('totem.version')) {
    const text = 'is missing; add "version: 2" to the totem section';
    report.missing('totem', 'totem.version', { origin: whole, key: 'totem.version' }, text);
  }
  const [uidgid, access] = await Promise.all([
    resolveIds('uidgid', collected.namedIds, environment, report),
    accessOf(collected.access, store, environment, report),
  ]);
  const reading = { store, report, transport, ipVersion, resolver, environment: host, file: whole };
  const list = satellite
    ? satelliteNodeList(satellite)
    : await nodeListOf(reading, collected.nodes, collected.isNodelistImplied);
  // The system section is needed to find the local node, so it is read again with that node's overrides.
  if (list && applyNodeSettings(store, list.localNode.position) && report.problems.length === 0) {
    logging = loggingOf(store, environment.workingDirectory, report);
    system = systemOf(store, environment, report);
  }
  const countedNodes = satellite ? 1 : countForToken(store, collected.nodes.length);
  const tuning = tuningOf(store, countedNodes, whole, report);
  const links = list && transport === 'knet' ? linksOf(store, list, report) : undefined;
  const link = list && (links?.[0] ?? (await interfaceOf(reading, list)));
  const encryption = encryptionOf(store, transport, report);
  if (satellite === undefined) checkManaged(store, whole, report);
  warnOfLinkKeys(store, transport, report);
  const services = withProvider(
    store,
    collected.services.map((service) => serviceOf(service, file)),
  );
  const quorum = list && quorumOf(store, list, services, whole, report);
  const ports = (links ?? (link ? [link] : [])).map(({ mcastPort }) => mcastPort);
  const satellites = satellitesSection && list && satellitesOf(satellitesSection, list, tuning.tokenMs, ports);
  const usedPorts = satellites ? [...ports, satellites.port] : ports;
  const rings =
    ringsSection && list && !satellite ? ringsOf(ringsSection, collected.rings, list, usedPorts) : undefined;
  const hasFencing = services.some(({ name }) => isFenceService(name));
  if (list !== undefined && !satellite) storeFencing(collected.fencing, list.nodes, hasFencing, store, report);
  const serviceSettings = await serviceSettingsOf(collected.serviceSettings, store, report);
  report.throwIfFailed({ logging, system });
  if (list === undefined || link === undefined || quorum === undefined) {
    throw new Error('an unusable nodelist was not reported');
  }
  const totem: TotemConfig = {
    ...tuning,
    ...(links && { links, netMtu: store.number('totem.netmtu') || KNET_NETMTU }),
    ...encryption,
    countedNodes,
    version: 2,
    transport,
    configVersion: store.bigint('totem.config_version') ?? 0n,
    ipVersion,
    addressFamily: list.family,
    interface: link,
  };
  return {
    file,
    totem,
    nodes: list.nodes,
    localNode: list.localNode,
    quorum,
    logging,
    system,
    uidgid,
    ...(access.length > 0 && { access }),
    ...(report.grantFaults.length > 0 && { grantFaults: report.grantFaults }),
    ...(report.resolvedNames.length > 0 && { resolvedNames: report.resolvedNames }),
    services,
    ...(collected.serviceSettings.length > 0 && { serviceSettings }),
    ...(satellites && { satellites }),
    ...(satellite && { satellite }),
    ...(rings && { rings }),
    entries: entriesOf(store, totem, satellite ? undefined : list, uidgid, collected.writtenEntries),
  };
}

function transportOf(store: ConfigStore): TransportName {
  const word = store.string('totem.transport') as TransportName | 'verbs' | undefined;
  return word === 'verbs' ? 'iba' : (word ?? 'knet');
}

function ipVersionOf(store: ConfigStore, transport: TransportName): IpVersion {
  return (store.string('totem.ip_version') as IpVersion | undefined) ?? (transport === 'udp' ? 'ipv4' : 'ipv6-4');
}

function serviceOf({ name, version, settings, isImplied }: ServiceSection, file: string): ServiceConfig {
  const isPath = isAbsolute(name) || /^\.\.?\//.test(name);
  const specifier = isPath ? resolve(dirname(pathOfSource(file)), name) : name;
  return {
    name,
    specifier,
    version,
    ...(isImplied && { isImplied }),
    ...(Object.keys(settings).length > 0 && { settings }),
  };
}
