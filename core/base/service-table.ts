/**
 * The ids of the services that Corosync 3 does not have. Ids are part of the ring's messages, so a released one never changes.
 * A plugin that uses a reserved id still loads, but conflicts with the service for which the id is reserved.
 */
export const SERVICE_IDS = {
  // Bundled plugins
  clm: 32,
  ckpt: 33,
  evt: 34,
  lck: 35,
  msg: 36,
  tmr: 37,
  amf: 38,
  cman: 39,
  fence: 40,
  rgmanager: 41,
  amf_store: 46,
  // Reserved
  durableFirst: 43,
  durableLast: 46,
  // Core services
  wideGroups: 42,
  coordination: 43,
  management: 44,
  maintenance: 45,
  clustermap: 47,
  evs: 48,
  tuning: 49,
  satellites: 50,
  // The id that it had in Corosync 1
  confdb: 11,
} as const;

/** The service that stores deployments. Chorale has no other id left, so this one and the next are from the end of Corosync's range. */
export const DEPLOYMENTS_SERVICE_ID = 30;

/** Any number of services may have this id, and are routed by their names. Deployed services have it, and defined ones without an `id`. */
export const SHARED_SERVICE_ID = 31;

/** Services from this id on are told apart by their names. Corosync implements those below, and knows no names. */
export const FIRST_NAMED_SERVICE_ID = 8;

/** The ids that Chorale will never use: they are for third-party plugins. */
export const USER_SERVICE_IDS = { first: 51, last: 63 } as const;

const OWN_IDS: ReadonlySet<number> = new Set([...Object.values(SERVICE_IDS), DEPLOYMENTS_SERVICE_ID]);

/** Whether neither Corosync nor Chorale has a service with this id. */
export function isThirdPartyId(id: number): boolean {
  return id >= FIRST_NAMED_SERVICE_ID && !OWN_IDS.has(id);
}

/** The same range, for error messages. */
export const USER_SERVICE_IDS_TEXT = `${USER_SERVICE_IDS.first} to ${USER_SERVICE_IDS.last}`;

/** The end of the error for a client whose node lacks the service. */
export function remedyForMissing(service: string): string {
  const id = Object.hasOwn(SERVICE_IDS, service) ? SERVICE_IDS[service as keyof typeof SERVICE_IDS] : 0;
  if (id < SERVICE_IDS.clm || id > SERVICE_IDS.rgmanager) return 'see "chorale status"';
  return `add a "service" section with "name: chorale/${service}" to corosync.conf, and run "chorale reload"`;
}

/** Resolves the names that Corosync 1 and openais have for bundled plugins: `openais_x` is `chorale/x`. Any other name stays. */
export function bundledNameOf(name: string): string {
  return name === 'corosync_cman' ? 'chorale/cman' : name.replace(/^openais_([a-z]+)$/, 'chorale/$1');
}

/** The bundled plugins that have a durable state, by the service that holds it. A restore onto new hosts loads them. */
export const DURABLE_PLUGINS: ReadonlyMap<string, string> = new Map([['amf_store', 'chorale/amf']]);

/** The sections of corosync.conf in which bundled plugins get their programs' parameters, which may be passwords. */
export const PARAMETER_SECTIONS: readonly string[] = ['amf'];

/** The commands of bundled plugins, in the order of the help text. They are available without a daemon or a configuration. */
export const BUNDLED_COMMANDS: readonly (readonly [command: string, plugin: string])[] = [
  ['amf', 'chorale/amf'],
  ['fence', 'chorale/fence'],
  ['rgmanager', 'chorale/rgmanager'],
  ['cman', 'chorale/cman'],
  ['qdisk', 'chorale/cman'],
];
