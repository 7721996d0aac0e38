import type { AgentCall } from '../node/types.js';
import type { Preparation, Translation, Values } from './mappings.js';

const HOST_NAME = /^(?![\d.]+$)[\w.-]+$/;

// exportfs succeeds without a server. The original nfsexport starts one too.
const REQUIRE_SERVER = `
threads() { cat /proc/fs/nfsd/threads 2>/dev/null; }
case $action:$(threads) in start: | start:0) [ ! -d /run/systemd/system ] || systemctl start nfs-server || exit 1 ;; esac
case $action:$(threads) in
  *:0) echo "the NFS server is not running: start it, or use <nfsserver>"; exit 1 ;;
  start:) echo "/proc/fs/nfsd is not mounted: clients cannot use this export until the NFS server is started" ;;
esac`;

// exportfs lists a host by its canonical name, and the agent finds no export under any other. The list replaces a failed name server.
const RESOLVE = `
listed() { awk -F '[\\t(]' -v name="$1" 'index(tolower($2 "/"), tolower(name)) == 1 { print $2; n++; exit } END { exit !n }' /var/lib/nfs/etab 2>/dev/null; }
echo "target=$(listed "$target/" || getent ahosts "$target" | awk 'NR == 1 { print $3 } END { exit !NR }' || listed "$target." || echo "$target")"`;

// On Debian the agent uses the init script, and leaves these units running with files open in /var/lib/nfs, which it mounts over.
// It also starts rpc.statd without the rpcbind that this needs.
const PREPARE_UNITS = `
[ -d /run/systemd/system ] || exit 0
[ $action != start ] || systemctl start rpcbind || exit 1
[ $action = start ] && mountpoint -q /var/lib/nfs || systemctl stop nfs-server nfs-mountd nfsdcld rpc-statd || [ $? = 5 ]`;

export function nfsExport(values: Values, { resource }: AgentCall): Translation {
  const { target, path, options } = values;
  return {
    parameters: {
      clientspec: target!.replace(/^[\da-f]*:[\da-f:.]*/i, '[$&]'),
      directory: path,
      options,
      // The agent needs one, and all nodes must agree on it.
      fsid: fsidOf(values) ?? uuidOf(path!),
      // Only showmount reads that list, and the agent would write it into the exported directory.
      rmtab_backup: 'none',
    },
    instance: `nfsclient-${uuidOf(resource.id)}`,
  };
}

export function prepareExport({ target = '' }: Values, { action, isProbe }: AgentCall): Preparation | undefined {
  const script =
    (action === 'stop' || isProbe === true ? '' : REQUIRE_SERVER) + (HOST_NAME.test(target) ? RESOLVE : '');
  return script === '' ? undefined : { script, variables: { target, action: action === 'recover' ? 'start' : action } };
}

export function nfsServer({ name, path, nfspath }: Values): Translation {
  // An NFSv4.1 client reclaims its locks only from a server with the same scope, which is otherwise the host name.
  return { parameters: { nfs_shared_infodir: `${path}/${nfspath}`, nfs_server_scope: `nfs-${uuidOf(name!)}` } };
}

export function prepareServer(_values: Values, { action }: AgentCall): Preparation | undefined {
  return action === 'start' || action === 'stop' ? { script: PREPARE_UNITS, variables: { action } } : undefined;
}

/** The fsid that the configuration gives an export. */
export function fsidOf({ options = '', fsid }: Values): string | undefined {
  return /(?:^|,)fsid=([^,]+)/.exec(options)?.[1] ?? fsid;
}

/** FNV-1a of 128 bits. Clients keep it in their file handles, so it must never change. */
function uuidOf(text: string): string {
  let hash = 0x6c62272e07bb014262b821756295c58dn;
  for (const byte of new TextEncoder().encode(text))
    hash = BigInt.asUintN(128, (hash ^ BigInt(byte)) * 0x1000000000000000000013bn);
  return hash
    .toString(16)
    .padStart(32, '0')
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}
