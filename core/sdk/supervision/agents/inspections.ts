import type { ResourceAction } from './agent.js';

/**
 * A shell script that asks the kernel for a resource, because its agent takes many errors for "not running". It prints what it finds
 * and exits with `FOUND`, or exits with 0; any other code means that it cannot tell. It is a script so that the guard can run it when
 * the daemon is dead. With the argument `stopped`, it first removes what can safely be removed.
 */
export interface Inspection {
  readonly script: string;
  readonly variables: Readonly<Record<string, string>>;
  /** The script does not know every form of the resource, so finding nothing does not overrule the agent. */
  readonly isIncomplete?: boolean;
}

export const FOUND = 100;

type Values = Readonly<Record<string, string | undefined>>;

// IPaddr2 finds the interface by a route, which an interface that is down has lost. Load balancing by direct routing keeps the same
// address on lo, or with a host prefix on another interface, and that is not the resource.
const ADDRESS = `
net() { if [ -z "$namespace" ]; then ip "$@"; else ip -netns "$namespace" "$@"; fi; }
[ -z "$namespace" ] || [ -e "/run/netns/$namespace" ] || exit 0
lines=$(net -oneline address show to "$address") || exit 1
[ -n "$lines" ] || exit 0
echo "$lines" | while read -r _ name family prefix _; do
  if [ -n "$interface" ]; then [ "$name" = "$interface" ] || continue
  else
    [ "$name" != lo ] || continue
    case $family/\${prefix#*/} in */"$length") ;; inet/32 | inet6/128) continue ;; esac
  fi
  [ "$1" = stopped ] && net address delete "$prefix" dev "$name" || found "the address $prefix on $name"
done`;

// A lazy unmount, or a copy of the mount in another namespace, keeps a local file system writing to its disk. Only sysfs shows that.
const MOUNT = `
mounts() { places=$(findmnt --list --noheadings --first-only --output TARGET "$@" 2>&1) || { [ -z "$places" ] || { echo "$places"; exit 1; }; return 1; }; }
! mounts --types noautofs --mountpoint "$directory" || found "a file system on $directory"
case $device in LABEL=* | UUID=*) device=$(findfs "$device" 2>/dev/null) ;; esac
[ -b "$device" ] || exit 0
name=$(readlink -f "/sys/dev/block/$(($(stat -L -c 0x%t "$device"))):$(($(stat -L -c 0x%T "$device")))")
[ -e "/sys/fs/ext4/\${name##*/}" ] || [ -e "/sys/fs/xfs/\${name##*/}" ] || exit 0
! mounts --source "$device" || found "$device mounted on $places"
[ "$1" != stopped ] || found "$device mounted in another namespace, or in use after a lazy unmount"`;

const VOLUMES = `
[ -d /sys/block ] || { echo "/sys is not mounted"; exit 1; }
for file in /sys/block/dm-*/dm/name; do
  read -r name 2>/dev/null <"$file" || { [ -e "$file" ] || continue; echo "$file is unreadable"; exit 1; }
  case $name in $pattern) found "the volume /dev/mapper/$name active" ;; esac
done`;

// exportfs, the agent, removes nothing if its file in /run is gone or the directory cannot be read.
const EXPORTS = `
[ -e /var/lib/nfs/etab ] || exit 0
cat /var/lib/nfs/etab >/dev/null || exit 1
listed() { awk -F '[\\t(]' -v path="$path" -v client="$client" '$1 == path && $2 == client { n++ } END { exit !n }' /var/lib/nfs/etab; }
for path in $directories; do
  path=$(readlink -m "$path" || echo "$path")
  if [ "$1" = stopped ] && listed; then exportfs -u "$specification:$path"; fi
  ! listed || found "$path exported to $client"
done`;

// VirtualDomain takes a machine for stopped if it cannot read the definition, and vm.sh if virsh fails or reports a rare state.
const MACHINE = `
pid=$(LC_ALL=C cat "/run/libvirt/qemu/$domain.pid" 2>&1)
case $pid in *"No such file"*) exit 0 ;; "" | *[!0-9]*) echo "the pid file of $domain is unreadable: \${pid:-it is empty}"; exit 1 ;; esac
[ ! -d "/proc/$pid" ] || found "the machine $domain running as process $pid"`;

/** By the end of the agent's path: Debian's resource-agents, and the Red Hat cluster suite's agents whose stop always removes the resource. */
const INSPECTIONS: Readonly<Record<string, (values: Values) => Inspection | undefined>> = {
  '/heartbeat/IPaddr2': (values) => address(values['ip'], values),
  '/heartbeat/IPaddr': (values) => address(values['ip'], values),
  '/heartbeat/IPv6addr': (values) => address(values['ipv6addr'], values),
  '/heartbeat/Filesystem': (values) => mount(values['directory'], values),
  '/heartbeat/LVM-activate': ({ vgname, lvname }) => volumes(vgname, lvname),
  '/heartbeat/LVM': ({ volgrpname }) => volumes(volgrpname),
  '/heartbeat/exportfs': ({ directory, clientspec }) => exported(directory, clientspec),
  '/heartbeat/VirtualDomain': ({ domain_name: domain }) => inspection(MACHINE, { domain }),
  '/ip.sh': (values) => address(values['address'], {}),
  '/fs.sh': (values) => mount(values['mountpoint'], values),
  '/lvm.sh': ({ vg_name: group, lv_name: volume }) => volumes(group, volume),
  // The table of exports may have another name for the host, and a machine may be Xen's.
  '/nfsclient.sh': ({ path, target }) => incomplete(exported(path, target)),
  '/vm.sh': ({ name }) => incomplete(inspection(MACHINE, { domain: name })),
};

/** Undefined if only the agent can tell whether its resource is there. */
export function inspectionOf({ agent, parameters = {} }: ResourceAction): Inspection | undefined {
  if (agent.kind !== 'ocf') return undefined;
  return Object.entries(INSPECTIONS).find(([end]) => agent.path.endsWith(end))?.[1](parameters);
}

/** Undefined if a value is missing, which the agent reports itself. */
function inspection(body: string, variables: Values): Inspection | undefined {
  if (Object.values(variables).includes(undefined)) return undefined;
  const script = `PATH=$PATH:/usr/sbin:/sbin; found() { echo "$1"; exit ${FOUND}; }${body}`;
  return { script, variables: variables as Inspection['variables'] };
}

function incomplete(one: Inspection | undefined): Inspection | undefined {
  return one && { ...one, isIncomplete: true };
}

function exported(directory: string | undefined, clientspec: string | undefined): Inspection | undefined {
  return inspection(EXPORTS, {
    directories: directory,
    specification: clientspec,
    client: clientspec?.replace(/^\[(.*:.*)\]/, '$1'),
  });
}

function address(text: string | undefined, values: Values): Inspection | undefined {
  const { nic = '', cidr_netmask: mask = '', network_namespace: namespace = '' } = values;
  const [ip, length = mask === '255.255.255.255' ? '32' : mask] = text?.split('/') ?? [];
  return inspection(ADDRESS, { address: ip || undefined, length, interface: nic.split(':')[0], namespace });
}

function mount(directory: string | undefined, { device = '', options = '' }: Values): Inspection | undefined {
  const source = device.replace(/^(-L|--label)[ =]*/, 'LABEL=').replace(/^(-U|--uuid)[ =]*/, 'UUID=');
  return inspection(MOUNT, {
    directory: directory || undefined,
    device: options.split(',').includes('ro') ? '' : source,
  });
}

/** The device mapper joins the names with a hyphen, and doubles their own. */
function volumes(group: string | undefined, volume?: string): Inspection | undefined {
  const escaped = (name: string): string => name.replaceAll('-', '--');
  return inspection(VOLUMES, { pattern: group && `${escaped(group)}-${volume ? escaped(volume) : '[!-]*'}` });
}
