import type { ClusterElement } from 'chorale/sdk';
import { DEVICE_TIMEOUT_MS } from '../authority/quorum-device.js';
import { documentOf, ringParametersOf } from '../fence/search/configuration.js';
import type { Setting } from '../fence/search/history.js';
import { initFile } from './files.js';

const DEVICE = `device {\nmodel: net\nvotes: 1\ntimeout: ${DEVICE_TIMEOUT_MS}\nsync_timeout: ${3 * DEVICE_TIMEOUT_MS}
net {\nhost: 10.0.0.100\nalgorithm: ffsplit\n}\n}`;

/** AMF runs with the file of `chorale init`, and the resource manager with a cluster.conf. */
export function fileOf(setting: Setting): string {
  const { rule, manager } = setting;
  if (rule !== 'majority' && (rule !== 'ffsplit' || manager !== 'amf'))
    throw new Error('"whole" takes the rule "majority", or "ffsplit" with AMF');
  return manager === 'amf' ? corosyncConfOf(setting) : clusterConfOf(setting);
}

/** AMF is missing, because `chorale amf add` loads it. */
function corosyncConfOf(setting: Setting): string {
  const [, , [, daemon, nodes, devices]] = documentOf(setting);
  const fencing = sectionOf(['fencing', daemon[1], [...devices[2], ...nodes[2]]]);
  let text = initFile(setting.size, 'chorale/ckpt', 'chorale/lck', 'chorale/msg', 'chorale/fence');
  if (!setting.hasLeases) text = text.replace(/host_timeout: \d+/, '');
  if (setting.rule === 'ffsplit') text = text.replace('corosync_votequorum', `$&\n${DEVICE}`);
  return `${text}${fencing}\n`;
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
    ['service', { name: 'chorale/fence' }, []],
    ['service', { name: 'chorale/rgmanager' }, []],
  ];
  return xmlOf([name, attributes, [...added, ...children.filter(([child]) => child !== 'cman')]]);
}

function xmlOf([name, attributes, children]: ClusterElement): string {
  const words = Object.entries(attributes).map(([key, value]) => ` ${key}="${value}"`);
  return `<${name}${words.join('')}>${children.map(xmlOf).join('')}</${name}>\n`;
}
