import { appendFileSync, copyFileSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { initialConfig } from '../../../../core/features/management/cli/initial-config.js';
import { addressOf } from '../../interop/lab-configuration.js';
import { edited } from '../../whole/files.js';
import type { History } from './history.js';
import { programOf, type Host } from './host.js';

const SERVICES = ['chorale/fence', 'chorale/ckpt', 'chorale/msg', 'chorale/amf', './service.mjs'];
const SETTINGS = [
  ['totem.token_warning', 75],
  ['logging.to_stderr', 'yes'],
  ['logging.to_syslog', 'no'],
  ['logging.timestamp', 'off'],
  // All hosts share this machine's CPUs. Two busy real-time daemons would keep a third from renewing its lease.
  ['system.busy_poll', 0],
  ['system.rehearsal', 'no'],
  ['system.sched_rr', 'no'],
  ['system.priority', -10],
] as const;

const section = (name: string, ...lines: string[]): string => [`${name} {`, ...lines, '}'].join('\n');

export function fencingOf(host: number): string {
  const device = section('device', 'name: pdu', `plug: ${host}`);
  return section('node', `name: n${host}`, section('method', 'name: power', device));
}

/** The file of `chorale init`, with fencing and the services of the workloads. `hosts` begins with 1. */
export function configurationOf(hosts: readonly number[], quorum: readonly string[]): string {
  const initial = initialConfig('shop', 'n1', [addressOf(1)]);
  const text = edited(initial.replace('corosync_votequorum', ['$&', ...quorum].join('\n')), (file) => {
    for (const id of hosts.slice(1))
      file.addNode([
        ['name', `n${id}`],
        ['nodeid', id],
        ['ring0_addr', addressOf(id)],
      ]);
    for (const [path, value] of SETTINGS) file.set(path, value);
    for (const name of SERVICES) file.addSection(file.root, 'service', [['name', name]]);
  });
  const device = section('device', 'name: pdu', 'agent: /etc/corosync/fence', 'vouched: yes');
  return `${text}${section('fencing', device, ...hosts.map(fencingOf))}\n`;
}

/** Follows the manual's setup of satellites, before any daemon starts. */
export async function configureSatellite(satellite: Host, parents: readonly Host[]): Promise<void> {
  const master = '/etc/corosync/satellites.key';
  const accepting = section('satellites', `keyfile: ${master}`, 'nodeids: 1000-1999');
  const first = parents[0]!;
  await first.chorale(`keygen -k ${master}`);
  for (const { etc } of parents) {
    if (etc !== first.etc) copyFileSync(join(first.etc, 'satellites.key'), join(etc, 'satellites.key'));
    appendFileSync(join(etc, 'corosync.conf'), `${accepting}\n`);
  }
  await first.chorale('keygen --satellites 1001-1001 --out /etc/corosync/keys');
  const keys = join(first.etc, 'keys');
  copyFileSync(join(keys, readdirSync(keys)[0]!), join(satellite.etc, 'satellite.key'));
  const addresses = parents.map(({ id }) => addressOf(id)).join(' ');
  const sections = [
    section('totem', 'version: 2', 'cluster_name: shop'),
    section('satellite', 'nodeid: 1001', 'keyfile: /etc/corosync/satellite.key', `parents: ${addresses}`),
    section('logging', 'to_stderr: yes', 'to_syslog: no'),
  ];
  writeFileSync(join(satellite.etc, 'corosync.conf'), `${sections.join('\n')}\n`);
}

/** Installs the defined service, the fence agent, and an AMF application with a unit on each present or future host. */
export function installPrograms(host: Host, all: readonly number[], history: History): void {
  const write = (name: string, text: string): void => writeFileSync(join(host.etc, name), text, { mode: 0o755 });
  const script = (body: string): string => `#!/bin/bash
add() { printf '{"kind":"%s","at":%d,"host":${host.id},%s}\\n' $1 $((\${EPOCHREALTIME/[.,]/} / 1000)) "$2" >> ${history.file}; }
${body}
`;
  // The operator has switched a failed host off already, and any other fencing is a violation.
  const fence = `input=$(cat)
case $input in *action=reboot* | *action=off*) add fenced '"victim":'$(sed -n 's/^plug=//p' <<< "$input") ;; esac`;
  const plain = `report() { for state; do add component '"name":"plain","pid":'$$',"state":"'$state'"'; done; }
trap 'report released stopped; exit 0' TERM
report started active
sleep infinity & wait`;
  write('fence', script(fence));
  write('plain', script(plain));
  write('service.mjs', readFileSync(programOf('service'), 'utf8'));
  const components = {
    aware: { category: 'sa_aware', instantiate: `${process.execPath} ${programOf('component')} ${history.file}` },
    plain: { command: '/etc/corosync/plain', level: 1 },
  };
  const shop = { model: '2n', nodes: all.map((id) => `n${id}`), components };
  write('amf.json', JSON.stringify({ applications: { shop } }));
}
