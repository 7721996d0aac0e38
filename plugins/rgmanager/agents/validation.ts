import { parseResourceAgent } from 'chorale/sdk/agents';
import { ipBytes } from 'chorale/sdk/engine';
import { attempt } from 'chorale/sdk/library';
import type { Definition } from '../configuration/definitions.js';
import { flagOf, quoted, type Findings } from '../configuration/findings.js';
import type { Resource } from '../configuration/types.js';

const FLAGS = [
  'monitor_link',
  'force_unmount',
  'force_fsck',
  'quick_status',
  'no_unmount',
  'tunnelled',
  'allow_recover',
];

/** Attributes that only the original agents act on, with what to do instead. */
const WITHOUT_EFFECT: Readonly<Record<string, string>> = {
  self_fence: 'set hardrecovery="1" on the service to reboot after a failed stop',
  nfslock: 'use <nfsserver> in place of <nfsexport>, so that clients reclaim their locks',
  nfsrestart: 'use <nfsserver> in place of <nfsexport>, which stops the server before the unmount',
  krbhost: 'set the principal in /etc/nfs.conf',
  statdport: 'set the port in /etc/nfs.conf',
  no_kill: 'raise the timeout of its stop, because a machine that does not shut down in time is destroyed',
  nfs_client_cache: 'remove it, because <nfsclient> resolves its target itself',
  use_cache: 'remove it, because <nfsclient> resolves its target itself',
  svcname: 'remove it, because no list of clients is cached',
  family: 'remove it, because the address tells its family',
  sleeptime: 'remove it, because the stop of an address does not wait',
  disable_rdisc: 'remove it, because rdisc is never restarted',
  use_findmnt: 'remove it, because mounts are read from the kernel',
  named_sdb: 'use a DLZ module of named',
  named_working_dir: 'set "directory" in the configuration of named',
  update_source: 'set "notify-source" and "transfer-source" in the configuration of named',
  nmbd_options: 'nmbd is not started, so add <systemd name="nmbd"/> if clients need NetBIOS names',
  workgroup: 'set it in the configuration of Samba',
};

/** Operators are told to remove such an attribute, so its change must not restart the resource. */
export function isWithoutEffect({ type, agent }: Resource, name: string): boolean {
  if (agent.kind !== 'mapped' && agent.kind !== 'none') return false;
  return Object.hasOwn(WITHOUT_EFFECT, name) || name === 'use_virsh' || (name === 'service_name' && type !== 'script');
}

/** Checks the values that Chorale translates itself. Other agents check their own. */
export function checkParameters({ element, type, values }: Definition, findings: Findings): void {
  const { kind } = type.agent;
  const refuse = (name: string, expected: string): void =>
    findings.error(element, `${name} is ${quoted(values[name]!)}: give ${expected}`);
  if (kind === 'systemd' && !isUnit(values['name']!)) refuse('name', 'the name of a unit, such as nginx.service');
  // Agents put the name into file names.
  if (kind === 'ocf' && values['name']!.includes('/')) refuse('name', 'a name without a slash');
  if (kind !== 'mapped' && !(kind === 'none' && ['service', 'nfsexport'].includes(element[0]))) return;
  const read = findings.values(element, values);
  FLAGS.forEach(read.flag);
  for (const name of ['startup_wait', 'shutdown_wait']) read.count(name);
  for (const name of ['file', 'mountpoint'])
    if (values[name]?.startsWith('/') === false) refuse(name, 'an absolute path');
  if (element[0] === 'ip' && !isAddress(values['address']!))
    refuse('address', 'an IPv4 or IPv6 address, such as 192.0.2.10 or 192.0.2.10/24');
  if (element[0] === 'nfsclient') {
    if (/^-|[\s,()]/.test(values['target']!)) refuse('target', 'one host, network, wildcard or @netgroup');
    if (/\s/.test(values['options'] ?? '')) refuse('options', 'a list with commas and no spaces');
  }
  if (/\s/.test(values['nfspath'] ?? '')) refuse('nfspath', 'a path without spaces');
  read.choice('vg_access_mode', ['tagging', 'system_id', 'lvmlockd']);
  const warn = (name: string, remedy: string): void =>
    findings.warn(element, `${name} has no effect without rgmanager's own agent: ${remedy}`);
  for (const [name, remedy] of Object.entries(WITHOUT_EFFECT))
    if (name in values && flagOf(values[name]) !== false) warn(name, remedy);
  if (element[0] === 'nfsexport' && 'device' in element[1]) warn('device', 'remove it, because the path is exported');
  if (element[0] === 'nfsclient' && 'service_name' in element[1]) warn('service_name', WITHOUT_EFFECT['svcname']!);
  if (type.isServer && 'service_name' in element[1]) warn('service_name', 'remove it, because its own service counts');
  if (read.choice('migrate', ['live', 'pause']) === 'pause')
    warn('migrate="pause"', 'remove it, because migration is live');
  if (flagOf(values['use_virsh']) === false) warn('use_virsh="0"', 'define the machine in libvirt, and remove it');
}

function isAddress(text: string): boolean {
  const [, address = '', prefix = '0'] = /^([^/%]+)(?:\/(\d{1,3}))?$/.exec(text) ?? [];
  const bytes = ipBytes(address);
  return bytes !== undefined && Number(prefix) <= 8 * bytes.length;
}

function isUnit(name: string): boolean {
  return attempt(() => parseResourceAgent(`systemd:${name}`))?.kind === 'systemd';
}
