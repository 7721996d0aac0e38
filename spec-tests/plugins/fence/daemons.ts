import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { TestCluster } from '../../core/cli/processes.js';

export interface ClusterConfParts {
  readonly version?: number;
  /** The content of a node's element. */
  node(id: number): string;
  /** Further elements of the cluster. */
  readonly more: string;
  /** The daemons run at their default priority. */
  readonly isRealTime?: boolean;
  /** Two nodes with `two_node`, instead of three. */
  readonly isPair?: boolean;
}

/** Replaces the nodes' files by a cluster.conf that loads the fence service. */
export function writeClusterConf(
  cluster: TestCluster,
  { version = 1, node, more, isRealTime, isPair }: ClusterConfParts,
): void {
  const [, port] = /port(?:: |=")(\d{4,})/.exec(readFileSync(cluster.configFile(1), 'utf8'))!;
  const ids = isPair ? [1, 2] : [1, 2, 3];
  const nodes = ids.map(
    (id) => `<clusternode name="n${id}" ring0_addr="127.0.0.${id}" nodeid="${id}">${node(id)}</clusternode>`,
  );
  for (const id of ids) {
    const directory = join(cluster.directory, `cman-${id}`);
    mkdirSync(directory, { recursive: true });
    const text = `<cluster name="shop" config_version="${version}">
  <cman transport="udpu" port="${port}"${isPair ? ' two_node="1" expected_votes="1"' : ''}/>
  <totem token="10000"/>
  <clusternodes>${nodes.join('\n')}</clusternodes>
  ${more}
  <logging to_stderr="yes" to_syslog="no" to_logfile="no" timestamp="off">
    <logging_daemon name="fenced" to_logfile="yes" logfile="${cluster.directory}/fenced-${id}.log"/>
  </logging>
  <service name="chorale/cman" run_dir="${directory}"/>
  <service name="chorale/fence" ver="0" run_dir="${directory}" socket_prefix="${directory}/fenced"/>
  <system state_dir="${cluster.stateDirectory(id)}" sched_rr="${isRealTime ? 'yes' : 'no'}" flight_recorder="${cluster.directory}/flight-${id}"/>
</cluster>
`;
    writeFileSync(cluster.configFile(id), text, { mode: 0o600 });
  }
}

/** Writes the script `agent`. It saves the input of a fencing in `switched`, and fails with its password while `broken` exists. */
export function writeAgent(directory: string): void {
  const script = `#!/bin/sh
input=$(cat)
case $input in action=metadata)
  echo '<resource-agent name="agent"><parameters><parameter name="port"/><parameter name="passwd"/>
    <parameter name="ip" required="1"/><parameter name="power_wait"><content type="second"/></parameter>
    </parameters><actions><action name="reboot"/><action name="status"/><action name="monitor"/></actions></resource-agent>'
  exit ;;
esac
if [ -e ${directory}/broken ]; then
  echo "ERROR: login with $(echo "$input" | sed -n 's/^passwd=//p') denied" >&2
  exit 1
fi
case $input in *action=reboot*) echo "$input" >${directory}/switched ;; esac
`;
  writeFileSync(join(directory, 'agent'), script, { mode: 0o755 });
}

/** Asks for the member count and tests the lock, as fence_tool does. Node.js has no call for such a lock. */
export async function fencedQuery(name: string, lockFile: string): Promise<string> {
  const script = `
import fcntl, socket, struct, sys
s = socket.socket(socket.AF_UNIX)
s.connect('\\0' + sys.argv[1])
s.sendall(struct.pack('8i', 0x0fe11ced, 0x10001, 6, 0, 32, 0, 0, 0))
print(struct.unpack('14i', s.makefile('rb').read())[9], end=' ')
try: fcntl.lockf(open(sys.argv[2]), fcntl.LOCK_SH | fcntl.LOCK_NB)
except BlockingIOError: print('locked')`;
  return (await promisify(execFile)('python3', ['-c', script, name, lockFile])).stdout.trim();
}
