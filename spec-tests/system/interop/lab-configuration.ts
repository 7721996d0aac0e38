/** Settings shared by all nodes of a test cluster. */
export interface ClusterSettings {
  readonly nodes: number;
  /** The lowest host and node id; default 1. */
  readonly firstId?: number;
  readonly transport: 'knet' | 'udpu' | 'udp' | 'iba';
  /** The number of host networks. With knet each is a link. */
  readonly networks?: number;
  /** The last link has addresses of the other family. */
  readonly mixedFamilies?: true;
  /** knet's cipher and hash. The laboratory generates the key. Default: `secauth: off`, unless `totem` chooses. */
  readonly encryption?: readonly [cipher: string, hash: string];
  readonly ipVersion?: 4 | 6;
  /** totem.token in ms, for any number of nodes; `default` leaves it unset. */
  readonly token?: number | 'default';
  /** The destination of udp: an explicit multicast address, the one derived from the cluster name, or broadcast. */
  readonly group?: 'given' | 'automatic' | 'broadcast';
  /** The MTU of the hosts' interfaces. */
  readonly mtu?: number;
  /** More lines of the totem section. */
  readonly totem?: readonly string[];
  /** The quorum provider; default `corosync_votequorum`. */
  readonly provider?: string;
  /** More lines of the quorum section. */
  readonly quorum?: readonly string[];
  /** Lines of the system section. The default is normal priority and, for released builds, no JIT warm-up. */
  readonly system?: readonly string[];
  /** Names of service sections. */
  readonly services?: readonly string[];
  /** Additional whole sections. */
  readonly sections?: readonly string[];
  /** Clients of Chorale's services connect from outside the hosts, at `Daemon.socket`, in a non-default run directory. */
  readonly clientsOutside?: boolean;
  /** Hosts, if more than nodes. */
  readonly hosts?: number;
}

export function addressOf(host: number, ipVersion: 4 | 6 = 4, network = 0): string {
  return ipVersion === 6 ? `fd${77 + network}::${host.toString(16)}` : `10.${77 + network}.0.${host}`;
}

/** The corosync.conf of all nodes. */
export function configurationText(settings: ClusterSettings, keyFile: string): string {
  const { nodes, transport, ipVersion = 4, token = 1000, group = 'given', totem = [], quorum = [] } = settings;
  const { encryption, networks = 1, mixedFamilies, system = ['sched_rr: no', 'rehearsal: no'] } = settings;
  const familyOf = (link: number): 4 | 6 => (mixedFamilies && link === networks - 1 ? 6 : ipVersion);
  const isWritten = totem.some((line) => /^(secauth|crypto_)/.test(line));
  const sealing = encryption
    ? [`crypto_cipher: ${encryption[0]}`, `crypto_hash: ${encryption[1]}`, `keyfile: ${keyFile}`]
    : isWritten
      ? []
      : ['secauth: off'];
  const links = Array.from({ length: transport === 'knet' ? networks : 1 }, (_, link) => link);
  const services = (settings.services ?? []).map((name) => `service {\n  name: ${name}\n}`);
  const multicast = ipVersion === 6 ? 'ff15::7:1' : '239.255.7.1';
  const destination = group === 'broadcast' ? 'broadcast: yes' : `mcastaddr: ${multicast}`;
  const bindnet = `bindnetaddr: ${addressOf(0, ipVersion)}`;
  const interfaceSection =
    transport === 'udp' && group !== 'automatic'
      ? ['  interface {', `    ${bindnet}`, `    ${destination}`, '    mcastport: 5405', '  }']
      : [];
  const nodeSections = Array.from({ length: nodes }, (_, i) => i + (settings.firstId ?? 1)).flatMap((id) => [
    '  node {',
    ...links.map((link) => `    ring${link}_addr: ${addressOf(id, familyOf(link), link)}`),
    `    name: n${id}`,
    `    nodeid: ${id}`,
    '  }',
  ]);
  return [
    'totem {',
    '  version: 2',
    '  cluster_name: lab',
    `  transport: ${transport}`,
    ...(mixedFamilies ? [] : [`  ip_version: ipv${ipVersion}`]),
    ...(token === 'default' ? [] : [`  token: ${token}`, '  token_coefficient: 0']),
    ...[...totem, ...sealing].map((line) => `  ${line}`),
    ...interfaceSection,
    '}',
    'nodelist {',
    ...nodeSections,
    '}',
    'quorum {',
    `  provider: ${settings.provider ?? 'corosync_votequorum'}`,
    ...quorum.map((line) => `  ${line}`),
    '}',
    'logging {',
    '  to_stderr: yes',
    '  to_syslog: no',
    '  timestamp: hires',
    '}',
    'system {',
    ...system.map((line) => `  ${line}`),
    '}',
    ...services,
    ...(settings.sections ?? []),
    '',
  ].join('\n');
}
