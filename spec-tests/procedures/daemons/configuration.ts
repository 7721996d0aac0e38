import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { addressOf } from '../../interop/lab-configuration.js';
import type { History } from './history.js';
import { programOf, type Host } from './host.js';

const section = (name: string, ...lines: string[]): string => [`${name} {`, ...lines, '}'].join('\n');

export function fencingOf(host: number): string {
  const device = section('device', 'name: pdu', `plug: ${host}`);
  return section('node', `name: n${host}`, section('method', 'name: power', device));
}

/** The settings of `chorale init`, with fencing and the services of the workloads. */
export function configurationOf(hosts: readonly number[], quorum: readonly string[]): string {
  const totem = ['version: 2', 'cluster_name: shop', 'config_version: 1', 'transport: knet', 'secauth: on'];
  const services = ['chorale/fence', 'chorale/ckpt', 'chorale/msg', 'chorale/amf', './service.mjs'];
  return [
    section('totem', ...totem, 'host_timeout: 500', 'relay: yes', 'token_warning: 75'),
    section(
      'nodelist',
      ...hosts.map((id) => section('node', `name: n${id}`, `nodeid: ${id}`, `ring0_addr: ${addressOf(id)}`)),
    ),
    section('quorum', 'provider: corosync_votequorum', ...quorum),
    section('logging', 'to_stderr: yes', 'to_syslog: no', 'timestamp: off'),
    // All hosts share this machine's CPUs. Two busy real-time daemons would keep a third from renewing its lease.
    section('system', 'manage_config: yes', 'busy_poll: 0', 'rehearsal: no', 'sched_rr: no', 'priority: -10'),
    ...services.map((name) => section('service', `name: ${name}`)),
    section(
      'fencing',
      section('device', 'name: pdu', 'agent: /etc/corosync/fence', 'vouched: yes'),
      ...hosts.map(fencingOf),
    ),
    '',
  ].join('\n');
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
