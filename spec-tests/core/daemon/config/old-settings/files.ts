/** A section, an element or a block, with its settings. */
export interface Part {
  readonly name: string;
  readonly settings: Record<string, string>;
  readonly parts: Part[];
}

/** `settings` is a list such as `a=1 b=2`. In amf.conf, `@` is the name of a block. */
export function part(name: string, settings = '', ...parts: Part[]): Part {
  const pairs = settings
    .split(' ')
    .filter(Boolean)
    .map((pair) => pair.split(/=(.*)/s, 2) as [string, string]);
  return { name, settings: Object.fromEntries(pairs), parts };
}

/** A copy with these settings in the first part at a path. Missing parts are added. */
export function changed(root: Part, path: string, settings: Part['settings']): Part {
  const copy = structuredClone(root);
  const inner = (outer: Part, name: string): Part =>
    outer.parts.find((one) => one.name === name) ?? outer.parts[outer.parts.push(part(name)) - 1]!;
  Object.assign(path.split('/').filter(Boolean).reduce(inner, copy).settings, settings);
  return copy;
}

export function corosyncConf({ settings, parts }: Part): string {
  const lines = Object.entries(settings).map(([key, value]) => `${key}: ${value}\n`);
  return lines.join('') + parts.map((one) => `${one.name} {\n${corosyncConf(one)}}\n`).join('');
}

export function xml({ name, settings, parts }: Part): string {
  const attributes = Object.entries(settings).map(([key, value]) => ` ${key}="${value}"`);
  return `<${name}${attributes.join('')}>\n${parts.map(xml).join('')}</${name}>\n`;
}

export function amfConf({ settings, parts }: Part): string {
  const line = ([key, value]: [string, string]): string =>
    key === '@' ? '' : /CsTypes|CmdEnv|Dependencies/.test(key) ? `${key} {\n${value}\n}\n` : `${key} = ${value}\n`;
  const blocks = parts.map((one) => `${one.name} = ${one.settings['@']} {\n${amfConf(one)}}\n`);
  return Object.entries(settings).map(line).join('') + blocks.join('');
}

const RING = 'ringnumber=0 bindnetaddr=10.0.0.0 mcastaddr=239.1.1.1';
const LOGGING = 'to_logfile=yes logfile=/var/log/ring.log';
const VOTES = 'provider=corosync_votequorum expected_votes=2';

export const OPENAIS_FILE = part(
  '',
  '',
  part('totem', 'version=2 secauth=off', part('interface', RING)),
  part('logging', 'to_file=yes logfile=/var/log/ring.log', part('logger', 'ident=CKPT')),
);

export const COROSYNC_1_FILE = part(
  '',
  '',
  part('totem', 'version=2 secauth=off', part('interface', RING)),
  part('logging', LOGGING, part('logger_subsys', 'subsys=CPG')),
  part('service', 'name=openais_ckpt'),
  part('quorum', VOTES),
);

export const COROSYNC_2_FILE = part(
  '',
  '',
  part('totem', 'version=2 secauth=off transport=udp cluster_name=shop', part('interface', 'mcastaddr=239.1.1.1')),
  part('logging', LOGGING, part('logger_subsys', 'subsys=CPG')),
  part('nodelist', '', ...[1, 2].map((id) => part('node', `ring0_addr=10.0.0.${id} nodeid=${id}`))),
  part('quorum', VOTES),
);

const node = (id: number, ...parts: Part[]): Part => part('clusternode', `name=10.0.0.${id} nodeid=${id}`, ...parts);
const fence = (): Part => part('fence', '', part('method', 'name=first', part('device', 'name=a')));
const unfence = part('unfence', '', part('device', 'name=a action=on'));

export const CLUSTER_FILE = part(
  'cluster',
  'name=shop config_version=1',
  part('clusternodes', '', node(1, fence(), unfence), node(2, fence())),
  part('fencedevices', '', ...['c', 'a', 'b'].map((name) => part('fencedevice', `name=${name} agent=fence_apc`))),
  part('totem', 'token=60000'),
  part('logging', LOGGING),
  ...['fence', 'rgmanager'].map((name) => part('service', `name=chorale/${name}`)),
);

export const THREE_NODES = part(
  'cluster',
  'name=shop config_version=1',
  part('clusternodes', '', node(1), node(2), node(3)),
);

export const TWO_RINGS = part(
  'cluster',
  'name=shop config_version=1',
  part('cman', 'transport=knet'),
  part('totem', '', part('interface', 'mcastport=6000')),
  part('clusternodes', '', ...[1, 2].map((id) => node(id, part('altname', `name=10.0.1.${id}`)))),
);

const component = part(
  'safComp',
  '@=c saAmfCompCategory=sa_aware saAmfCompCapability=x_active_or_y_standby saAmfCompNumMaxActiveCsi=9 saAmfCompNumMaxStandbyCsi=9 ' +
    'saAmfCompDefaultClcCliTimeout=9 saAmfCompDefaultCallbackTimeOut=9 saAmfCompInstantiateCmd=start ' +
    'saAmfCompRecoveryOnError=component_restart saAmfCompCsTypes=t\nu',
  part('safHealthcheckKey', '@=k'),
);
const work = (name: string): Part => part('safCsi', `@=${name} saAmfCSTypeName=t`);
const group = (name: string, unit: string): Part =>
  part(
    'safSg',
    `@=${name} saAmfSGRedundancyModel=2n saAmfSGCompRestartProb=9 saAmfSGCompRestartMax=9 saAmfSGSuRestartProb=9 ` +
      'saAmfSGSuRestartMax=9 saAmfSGAutoAdjustProb=9',
    part('safSu', `@=${unit} saAmfSUHostedByNode=a saAmfSUNumComponents=1`, component),
  );
const instance = (name: string, ...parts: Part[]): Part =>
  part('safSi', `@=${name} saAmfSINumCSIs=2 saAmfSIProtectedbySG=a`, ...parts);

export const AMF_FILE = part(
  '',
  '',
  part(
    'safAmfCluster',
    '@=shop saAmfClusterStartupTimeout=9',
    ...['a', 'b'].map((name) =>
      part('safAmfNode', `@=${name} saAmfNodeClmNode=host-${name} saAmfNodeSuFailOverProb=9 saAmfNodeSuFailoverMax=9`),
    ),
    part(
      'safApp',
      '@=shop',
      group('a', 'u'),
      group('b', 'u'),
      instance('first', work('a'), work('b'), part('safRankedSu', '@=u'), part('safDepend', '@=second')),
      instance('second', work('c')),
      part('safCSType', '@=t'),
      part('safCSType', '@=u'),
    ),
  ),
);
