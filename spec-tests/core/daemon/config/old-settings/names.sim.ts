import { isDeepStrictEqual } from 'node:util';
import { expect } from 'chai';
import { findDirective } from '../../../../../core/base/directives/index.js';
import { CLUSTER, RESOURCES, type ElementRule } from '../../../../../core/daemon/config/cluster-conf/schema.js';
import * as files from './files.js';
import { changed, part, type Part } from './files.js';
import * as manuals from './manuals.js';
import { readAmf, readNode, type Reading } from './readings.js';

/** A setting, by the path of its section and its name. */
type Setting = readonly [path: string, name: string];

interface Format {
  readonly settings: readonly Setting[];
  /** A valid file in which the setting can matter. */
  readonly fileFor: (path: string, whole: string) => Part;
  readonly read: (file: Part) => Reading | Promise<Reading>;
}

/** Values to try beside the general ones, by a pattern of the setting's path. */
const SAMPLES: readonly (readonly [RegExp, string])[] = [
  [/(?:addr|clusternode\/name|altname\/name)$/, '10.0.0.7 10.0.1.7 239.1.1.7'],
  [/transport$/, 'udpu'],
  [/quorumd\/interval$/, '2'],
  [/_file$/, '/a'],
  [/domain$/, 'c'],
  [/system\/http$/, '127.0.0.1:8080'],
  [/busy_poll$/, '7'],
  [/vsftype$/, 'ykd'],
  [/facility$/, 'local1'],
  [/priority$|syslog_level$/, 'err'],
  [/amf\/mode$/, 'enabled'],
  [/scheduler$/, 'fifo'],
  [/breaker_node$/, 'highest'],
  [/service\/name$/, 'openais_amf'],
  [/recovery$/, 'relocate'],
  [/depend_mode$/, 'soft'],
  [/__independent_subtree$/, '2'],
  [/vg_access_mode$/, 'system_id'],
  [/migrate$/, 'pause'],
  [/migration_mapping$/, 'a:b'],
  [/hypervisor$/, 'qemu'],
  [/(?:ip\/address|failoverdomainnode\/name)$/, '10.0.0.2'],
  [/action$/, 'reboot enable'],
  [/action\/name$/, 'start'],
  [/RedundancyModel$/, 'nplusm'],
  [/Category$/, 'proxy'],
  [/Capability$/, 'x_active_and_y_standby'],
  [/RecoveryOnError$/, 'node_failover'],
  [/CsTypes$/, 't'],
  [/TypeName$/, 'u'],
  [/CmdEnv$/, 'A=1'],
];
const GENERAL = '7 4000 1 0 20 b a /a yes no on off'.split(' ');

/** Chorale does nothing with these, but keeps them in cmap for the program that reads them. */
const FOR_OTHER_PROGRAMS = [
  /^(?:dlm|gfs_controld|group|clvmd|fence_xvmd)\//,
  // dlm_controld
  /^(?:clusternodes\/clusternode\/weight|totem\/rrp_mode)$/,
  // luci and pcs
  /^(?:\/alias|totem\/cluster_uuid)$/,
];
/** Every value that the format allows describes what happens anyway. */
const WITHOUT_CHOICE = [/^totem\/(?:version|crypto_model)$/, /saAmfSUNumComponents$|saAmfSINumCSIs$/];
/** These only name or number a section, so that another one can refer to it. */
const REFERENCES = [/ringnumber$/, /\/ref$/, /\/(?:ip|nfsclient)\/name$/];

/** Elements that are reported as a whole. */
const REPORTED_WHOLE = /events\/event|event scripts|clusternode\/multicast|logging\/logger\b/;

const NOT_HONOURED = /no effect|is ignored|is not used|old name|not supported/;
const REPLACEMENT = /\b(?:write|remove|use|set|add|run|needs|place|raise)\b/i;

const directiveOf = ([path, name]: Setting) =>
  findDirective(`${path.replaceAll('/', '.')}.${name}`) ?? findDirective(`logging.${name}`);

/** The values that the setting's manual allows, as far as this test knows them. */
function validValuesOf(setting: Setting): string[] {
  const { values = [], min } = directiveOf(setting) ?? {};
  const samples = SAMPLES.flatMap(([pattern, some]) => (pattern.test(setting.join('/')) ? some.split(' ') : []));
  return [...samples, ...values, ...(min ? [`${min}`] : [])];
}

const withoutPlace = (message: string): string => message.replace(/^(?:warning: )?file[:\d]*/, '');
const isReport = (message: string): boolean => NOT_HONOURED.test(message) && REPLACEMENT.test(message);

/** Whether some value of the setting changes what the engines get, or causes a message that says what to do instead. */
async function isHonouredOrReported({ fileFor, read }: Format, setting: Setting): Promise<boolean> {
  const [path, name] = setting;
  const whole = setting.join('/');
  if ([...WITHOUT_CHOICE, ...REFERENCES].some((pattern) => pattern.test(whole))) return true;
  const file = fileFor(path, whole);
  const before = await read(file);
  if (before.messages.some((text) => isReport(text) && REPORTED_WHOLE.test(path) && REPORTED_WHOLE.test(text)))
    return true;
  expect(before.model, `the file for ${whole}: ${before.messages.join('\n')}`).not.to.equal(undefined);
  const known = before.messages.map(withoutPlace);
  const valid = validValuesOf(setting);
  // Chorale's own directives have tests of their own, so it is enough that they arrive.
  const isPassedOn = directiveOf(setting)?.own === true || FOR_OTHER_PROGRAMS.some((pattern) => pattern.test(whole));
  for (const value of new Set([...valid, ...GENERAL])) {
    const { model, messages, entries } = await read(changed(file, path, { [name]: value }));
    const said = messages.map(withoutPlace).filter((text) => !known.includes(text));
    if (said.some(isReport)) return true;
    if (model === undefined) {
      if (valid.includes(value) && said.some((text) => text.includes(name) && REPLACEMENT.test(text))) return true;
    } else if (!isDeepStrictEqual(model, before.model)) return true;
    else if (isPassedOn && entries!.some((one) => one.path.endsWith(name) || String(one.value).includes(`"${name}":`)))
      return true;
  }
  return false;
}

const listed = (names: manuals.Names): Setting[] =>
  Object.entries(names).flatMap(([path, all]) => all.split(' ').map((name): Setting => [path, name]));

function inSchema(path: string, { attributes = {}, children = {} }: ElementRule): Setting[] {
  const inner = Object.entries(children).flatMap(([name, rule]) =>
    inSchema(path === '' ? name : `${path}/${name}`, rule),
  );
  return [...Object.keys(attributes).map((name): Setting => [path, name]), ...inner];
}

/** The attributes that an element needs before its others can matter, by a pattern of the path. */
const NEEDED: readonly (readonly [RegExp, string, string])[] = [
  [/^quorumd/, 'quorumd', 'device=/dev/sdb'],
  [/^quorumd\/interval/, 'quorumd', 'tko=4'],
  [/^totem\/(?:crypto_hash|interface\/(?:knet|linknumber))/, 'cman', 'transport=knet'],
  [/^totem\/(?:crypto_hash|secauth)/, 'cman', 'keyfile=/c'],
  [/^totem\/crypto_hash/, 'totem', 'crypto_cipher=aes256 crypto_hash=sha1'],
  [/^system\/http_/, 'system', 'http=127.0.0.1:8080'],
  [/^system\/http_ca/, 'system', 'http_cert_file=/c http_key_file=/c'],
  [/^quorumd\/heuristic/, 'quorumd/heuristic', 'program=true'],
  [/logging_daemon/, 'logging/logging_daemon', 'name=corosync debug=trace'],
  [/logging_subsys/, 'logging/logging_subsys', 'subsys=CPG'],
  [/logger_subsys/, 'logging/logger_subsys', 'subsys=CPG'],
  [/^rm/, 'rm/failoverdomains/failoverdomain', 'name=c ordered=1'],
  [/^rm/, 'rm/failoverdomains/failoverdomain/failoverdomainnode', 'name=10.0.0.1'],
  [/^rm\/events/, 'rm/events/event', 'name=c'],
];

function clusterFileFor(_path: string, whole: string): Part {
  if (/altname|altmulticast|interface\/linknumber/.test(whole)) return files.TWO_RINGS;
  if (whole === 'totem/token_coefficient') return files.THREE_NODES;
  const needed = NEEDED.filter(([pattern]) => pattern.test(whole));
  return needed.reduce((file, [, at, settings]) => changed(file, at, part('', settings).settings), files.CLUSTER_FILE);
}

/** The attributes that a type of resource requires. */
const REQUIRED: Readonly<Record<string, string>> = {
  script: 'file=/c',
  ip: 'address=10.0.0.9',
  fs: 'device=/dev/c mountpoint=/c',
  clusterfs: 'device=/dev/c mountpoint=/c',
  netfs: 'host=c export=/c mountpoint=/c',
  lvm: 'vg_name=c',
  nfsclient: 'target=c path=/c',
  nfsserver: 'path=/c',
};
const pathOfResource = (type: string): string =>
  type === 'service' || type === 'vm' ? `rm/${type}` : `rm/service/${type}`;

function resourceFileFor(path: string): Part {
  const file = clusterFileFor('rm', 'rm');
  const type = path
    .replace(/\/action$/, '')
    .split('/')
    .at(-1)!;
  const failures = '__max_failures=3 __failure_expire_time=9';
  const limits = `${failures} __independent_subtree=1 __max_restarts=3 __restart_expire_time=9`;
  const policy = 'name=c max_restarts=3 restart_expire_time=9 depend=a';
  const actions = path.endsWith('/action') ? [part('action', 'name=status interval=9 timeout=9')] : [];
  const clients = /^(?:nfsexport|fs|clusterfs)$/.test(type) ? [part('nfsclient', 'name=c target=c')] : [];
  const own = `${type === 'ip' ? '' : 'name=c'} ${type === 'nfsexport' ? 'path=/c' : (REQUIRED[type] ?? '')} ${limits}`;
  const top =
    pathOfResource(type) === `rm/${type}`
      ? part(type, `${policy} ${failures}`, ...actions)
      : part('service', policy, part(type, own, ...actions, ...clients));
  file.parts.find(({ name }) => name === 'rm')!.parts.push(top, part('service', 'name=a'), part('service', 'name=b'));
  return file;
}

function corosync2FileFor(whole: string): Part {
  const file = structuredClone(files.COROSYNC_2_FILE);
  if (whole.endsWith('token_coefficient'))
    file.parts.find(({ name }) => name === 'nodelist')!.parts.push(part('node', 'ring0_addr=10.0.0.3 nodeid=3'));
  return whole.endsWith('breaker_node') ? changed(file, 'quorum', { auto_tie_breaker: '1' }) : file;
}

const inSections = (names: manuals.Names, file: Part): Format => ({
  settings: listed(names),
  fileFor: (_path, whole) => (file === files.COROSYNC_2_FILE ? corosync2FileFor(whole) : file),
  read: (one) => readNode(files.corosyncConf(one)),
});
const inXml = (settings: Setting[], fileFor = clusterFileFor): Format => ({
  settings,
  fileFor,
  read: (one) => readNode(files.xml(one)),
});

const FORMATS: Readonly<Record<string, Format>> = {
  'openais.conf(5)': inSections(manuals.OPENAIS, files.OPENAIS_FILE),
  'corosync.conf(5) of version 1': inSections(manuals.COROSYNC_1, files.COROSYNC_1_FILE),
  'corosync.conf(5) of version 2': inSections(manuals.COROSYNC_2, files.COROSYNC_2_FILE),
  'cluster.conf(5), cman(5), qdisk(5) and fenced(8)': inXml(listed(manuals.CLUSTER_CONF)),
  'the schema of cluster.conf': inXml(inSchema('', CLUSTER)),
  "the schema's resources": inXml(
    Object.entries(RESOURCES).flatMap(([type, rule]) => inSchema(pathOfResource(type), rule)),
    resourceFileFor,
  ),
  'amf.conf(5)': {
    settings: listed(manuals.AMF_CONF),
    fileFor: () => files.AMF_FILE,
    read: (one) => readAmf(files.amfConf(one)),
  },
};

describe('each name of the old files takes effect, or is reported with its replacement', function () {
  this.timeout(180_000);

  for (const [title, format] of Object.entries(FORMATS)) {
    it(title, async () => {
      const dropped: string[] = [];
      for (const setting of format.settings)
        if (!(await isHonouredOrReported(format, setting))) dropped.push(setting.join('/'));
      expect(dropped).to.deep.equal([]);
    });
  }

  it('which this test would not say of a name that nothing reads', async () => {
    expect(await isHonouredOrReported(inXml([]), ['dlm', 'protocol'])).to.equal(true);
    expect(await isHonouredOrReported(inXml([]), ['site', 'colour'])).to.equal(false);
    expect(await isHonouredOrReported(FORMATS['openais.conf(5)']!, ['totem', 'colour'])).to.equal(false);
  });
});
