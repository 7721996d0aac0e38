import type { ClusterElement } from 'chorale/sdk';
import { simulatedAddress } from '../../../core/sdk/testing/core-services.js';
import { DEVICE_TIMEOUT_MS } from '../../core/host/authority/quorum-device.js';
import { documentOf, ringParametersOf } from '../../plugins/fence/search/configuration.js';
import { type Setting, nodesOf } from '../../plugins/fence/search/history.js';
import { initFile } from './files.js';

const DEVICE = `device {\nmodel: net\nvotes: 1\ntimeout: ${DEVICE_TIMEOUT_MS}\nsync_timeout: ${3 * DEVICE_TIMEOUT_MS}
net {\nhost: 10.0.0.100\nalgorithm: ffsplit\n}\n}`;

const SA_FORUM = ['chorale/ckpt', 'chorale/lck', 'chorale/msg'];
const RULES: Record<FileKind, readonly Setting['rule'][]> = {
  init: ['majority', 'ffsplit'],
  pcs: ['majority', 'two_node', 'ffsplit'],
  cman: ['majority', 'cman_pair'],
  openais: ['majority', 'no_provider'],
};

export type FileKind = NonNullable<Setting['file']>;

export function kindOf({ file, manager }: Setting): FileKind {
  return file ?? (manager === 'amf' ? 'init' : 'cman');
}

/** An openais.conf lists no nodes, so the simulator takes those from pcs's file, and each host then gets `openaisConfOf`. */
export function fileOf(setting: Setting): string {
  const kind = kindOf(setting);
  if (!RULES[kind].includes(setting.rule)) throw new Error(`file=${kind} takes the rules ${RULES[kind].join(', ')}`);
  if (kind === 'cman') return clusterConfOf(setting);
  const text = kind === 'init' ? initFileOf(setting) : pcsFileOf(setting);
  return (
    (setting.rule === 'ffsplit' ? text.replace('corosync_votequorum', `$&\n${DEVICE}`) : text) + fencingOf(setting)
  );
}

/** The ring has no key and is not declared as trusted, so it carries no command. That holds for every second openais.conf. */
export function isExposed(setting: Setting): boolean {
  return kindOf(setting) === 'cman' || (kindOf(setting) === 'openais' && setting.seed % 16 >= 8);
}

/** A file for multicast. Only its node id differs between the hosts. */
export function openaisConfOf({ rule, size }: Pick<Setting, 'rule' | 'size'>, node: number, isTrusted = true): string {
  const encryption = isTrusted ? { secauth: 'off' } : { crypto_cipher: 'none', crypto_hash: 'none' };
  const network = { ringnumber: '0', bindnetaddr: simulatedAddress(node), mcastaddr: '239.255.7.7', mcastport: '5405' };
  const totem: ClusterElement = [
    'totem',
    { version: '2', ...encryption, nodeid: `${node}` },
    [['interface', network, []]],
  ];
  const quorum: ClusterElement = ['quorum', { provider: 'corosync_votequorum', expected_votes: `${size}` }, []];
  return textOf([totem, ...(rule === 'no_provider' ? [] : [quorum]), ...services('chorale/amf')]);
}

/** AMF is missing, because `chorale amf add` loads it. */
function initFileOf({ size, hasLeases }: Setting): string {
  const text = initFile(size, ...SA_FORUM);
  return hasLeases ? text : text.replace(/host_timeout: \d+/, '');
}

/** The file that `pcs cluster setup` writes, with the services added by hand. */
function pcsFileOf(setting: Setting): string {
  const nodes = nodesOf(setting).map((node): ClusterElement => [
    'node',
    { ring0_addr: simulatedAddress(node), name: `n${node}`, nodeid: `${node}` },
    [],
  ]);
  return textOf([
    [
      'totem',
      { version: '2', cluster_name: 'test', transport: 'knet', crypto_cipher: 'aes256', crypto_hash: 'sha256' },
      [],
    ],
    ['nodelist', {}, nodes],
    ['quorum', { provider: 'corosync_votequorum', ...(setting.rule === 'two_node' && { two_node: '1' }) }, []],
    ...services(...SA_FORUM, 'chorale/amf'),
  ]);
}

function fencingOf(setting: Setting): string {
  if (setting.method === 'none') return '';
  const [, , [, daemon, nodes, devices]] = documentOf(setting);
  return textOf([...services('chorale/fence'), ['fencing', daemon[1], [...devices[2], ...nodes[2]]]]);
}

function services(...names: string[]): ClusterElement[] {
  return names.map((name) => ['service', { name }, []]);
}

function textOf(sections: readonly ClusterElement[]): string {
  return sections.map((section) => `${sectionOf(section)}\n`).join('');
}

function sectionOf([element, attributes, children]: ClusterElement): string {
  const lines = [...Object.entries(attributes).map((pair) => pair.join(': ')), ...children.map(sectionOf)];
  const name = { fencedevice: 'device', clusternode: 'node' }[element] ?? element;
  return (name === 'fence' ? lines : [`${name} {`, ...lines, '}']).join('\n');
}

function clusterConfOf(setting: Setting): string {
  const [name, attributes, children] = documentOf(setting);
  const { tokenMs, consensusMs, hostTimeoutMs } = ringParametersOf(setting);
  const timeouts = { token: `${tokenMs}`, consensus: `${Math.round(consensusMs)}` };
  const added: ClusterElement[] = [
    ['totem', { ...timeouts, ...(hostTimeoutMs && { host_timeout: `${hostTimeoutMs}` }) }, []],
    ...services(...(setting.method === 'none' ? [] : ['chorale/fence']), `chorale/${setting.manager}`),
  ];
  const unused = [setting.rule !== 'cman_pair' && 'cman', setting.manager === 'amf' && 'rm'];
  return xmlOf([name, attributes, [...added, ...children.filter(([child]) => !unused.includes(child))]]);
}

function xmlOf([name, attributes, children]: ClusterElement): string {
  const words = Object.entries(attributes).map(([key, value]) => ` ${key}="${value}"`);
  return `<${name}${words.join('')}>${children.map(xmlOf).join('')}</${name}>\n`;
}
