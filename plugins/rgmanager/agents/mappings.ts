import { flagOf } from '../configuration/findings.js';
import type { AgentCall } from '../node/types.js';
import { nfsExport, nfsServer, prepareExport, prepareServer } from './nfs.js';
import { SERVER_MAPPINGS } from './servers.js';

export type Values = Readonly<Record<string, string | undefined>>;

/** A call of one of the agents in Debian's resource-agents. */
export interface Translation {
  readonly parameters: Values;
  /** Missing: 0. */
  readonly depth?: number;
  /** OCF_RESOURCE_INSTANCE, for an agent that keeps state under it. */
  readonly instance?: string;
}

/** A shell script that must succeed before the agent runs. A line `name=value` of its output replaces an attribute. */
export interface Preparation {
  readonly script: string;
  readonly variables: Readonly<Record<string, string>>;
}

export interface Mapping {
  /** Of the provider `heartbeat`. */
  readonly agent: string;
  readonly translate: (values: Values, call: AgentCall) => Translation;
  readonly prepare?: (values: Values, call: AgentCall) => Preparation | undefined;
}

const LIBVIRT_DIRECTORY = '/etc/libvirt/qemu';
const READ_DEPTH = 10;
const WRITE_DEPTH = 20;

/** rgmanager's types, except `script` and `nfsexport`, on the agents of resource-agents. */
export const MAPPINGS: Readonly<Record<string, Mapping>> = {
  ip: { agent: 'IPaddr2', translate: address },
  fs: { agent: 'Filesystem', translate: disk },
  clusterfs: { agent: 'Filesystem', translate: disk },
  netfs: { agent: 'Filesystem', translate: networkMount },
  lvm: { agent: 'LVM-activate', translate: volume },
  vm: { agent: 'VirtualDomain', translate: machine, prepare: findDefinition },
  nfsclient: { agent: 'exportfs', translate: nfsExport, prepare: prepareExport },
  nfsserver: { agent: 'nfsserver', translate: nfsServer, prepare: prepareServer },
  ...SERVER_MAPPINGS,
};

export function mappedPath(root: string, { agent }: Mapping): string {
  return `${root}/resource.d/heartbeat/${agent}`;
}

function address(values: Values): Translation {
  const [ip, prefix] = values['address']!.split('/');
  return { parameters: { ip, cidr_netmask: prefix, nic: values['prefer_interface'] } };
}

function disk(values: Values, call: AgentCall): Translation {
  const device = values['device']!.replace(/^LABEL=/, '-L ').replace(/^UUID=/, '-U ');
  return mount(device, values['fstype'], values, call);
}

function networkMount(values: Values, call: AgentCall): Translation {
  const { host = '', export: path = '', fstype = 'nfs' } = values;
  const server = host.includes(':') && !host.startsWith('[') ? `[${host}]` : host;
  const device = fstype === 'cifs' ? `//${host}/${path.replace(/^\//, '')}` : `${server}:${path}`;
  // A server may refuse root's writes, which is no failure of this node.
  return mount(device, fstype, values, { ...call, depth: 0 });
}

function mount(device: string, fstype: string | undefined, values: Values, { depth }: AgentCall): Translation {
  const isReadOnly = values['options']?.split(',').includes('ro') === true;
  const deepest = flagOf(values['quick_status']) === true ? 0 : isReadOnly ? READ_DEPTH : WRITE_DEPTH;
  return {
    parameters: {
      device,
      directory: values['mountpoint'],
      fstype,
      options: values['options'],
      run_fsck: flagOf(values['force_fsck']) === true ? 'force' : 'auto',
      // `safe` finds the processes by their paths, so it does not hang on a dead server.
      force_unmount: flagOf(values['force_unmount']) === true ? 'safe' : 'false',
    },
    depth: [WRITE_DEPTH, READ_DEPTH].find((one) => one <= Math.min(depth, deepest)) ?? 0,
  };
}

function volume(values: Values): Translation {
  const { vg_name: vgname, lv_name: lvname, vg_access_mode: mode = 'tagging' } = values;
  return { parameters: { vgname, lvname, vg_access_mode: mode.toLowerCase() } };
}

function machine(values: Values, { depth, target }: AgentCall): Translation {
  const given = (name: string): string | undefined => (values[name] === 'auto' ? undefined : values[name]);
  const pairs = values['migration_mapping']?.split(',').map((pair) => pair.trim().split(/:(.*)/)) ?? [];
  const host = pairs.find(([node]) => node === target)?.[1] ?? target;
  const isTunnelled = flagOf(values['tunnelled']) === true;
  const options = [values['migrate_options'], ...(isTunnelled ? ['--tunnelled --p2p'] : [])];
  const uri = given('migration_uri');
  return {
    parameters: {
      config: definitionsOf(values)[0],
      // For the verification of a stop; the agent reads the name from the definition.
      domain_name: values['name'],
      hypervisor: given('hypervisor_uri') ?? { qemu: 'qemu:///system', xen: 'xen:///' }[given('hypervisor') ?? ''],
      snapshot: values['snapshot'],
      monitor_scripts: depth >= READ_DEPTH ? values['status_program'] : undefined,
      migration_transport: 'ssh',
      remoteuri: uri?.replace('%s', '%n'),
      // Without this the memory would travel to the target's host name, and not over the mapped network.
      migrateuri: host !== target && !isTunnelled ? 'tcp://%n' : undefined,
      migrate_options: options.join(' ').trim() || undefined,
      CRM_meta_migrate_target: host,
      // These would call Pacemaker's tools.
      autoset_utilization_cpu: 'false',
      autoset_utilization_host_memory: 'false',
      autoset_utilization_hv_memory: 'false',
    },
  };
}

/** The daemon must not look itself: a cluster file system blocks until a lost node is fenced. */
function findDefinition(values: Values): Preparation | undefined {
  const files = definitionsOf(values);
  const script = `echo "$files" | while read -r file; do [ ! -e "$file" ] || exec echo "xmlfile=$file"; done`;
  return files.length < 2 ? undefined : { script, variables: { files: files.join('\n') } };
}

/** The files that can be the libvirt definition of a machine, in order of preference. */
function definitionsOf({ name, xmlfile, path }: Values): string[] {
  if (xmlfile !== undefined) return [xmlfile];
  const files = path?.split(':').flatMap((directory) => [`${directory}/${name}.xml`, `${directory}/${name}`]) ?? [];
  return [...files, `${LIBVIRT_DIRECTORY}/${name}.xml`];
}
