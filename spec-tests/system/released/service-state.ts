import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../../../core/platform/free-port.js';
import type { TestCluster } from '../../core/cli/processes.js';

export const SAMPLE_SERVICE = join(import.meta.dirname, 'sample-service.ts');

/** Gives a lone node the defined service, AMF and the resource manager. Each manager runs a script whose name ends with `suffix`. */
export async function configureServices(cluster: TestCluster, service: string, suffix: 'old' | 'new'): Promise<void> {
  const file = (name: string): string => join(cluster.directory, name);
  const script = `#!/bin/sh
case $1 in start) touch $0.runs ;; stop) rm -f $0.runs ;; *) test -e $0.runs || exit 3 ;; esac
`;
  for (const name of ['amf-old', 'amf-new', 'rm-old', 'rm-new']) writeFileSync(file(name), script, { mode: 0o755 });
  const command = (action: string): string => `${file(`amf-${suffix}`)} ${action}`;
  const component = { instantiate: command('start'), terminate: command('stop'), cleanup: command('stop') };
  const applications = { [suffix]: { nodes: ['n1'], components: { script: component } } };
  writeFileSync(file('amf.json'), JSON.stringify({ applications }));
  const text = `<cluster name="test" config_version="1">
  <cman transport="udpu" port="${await freePort(['127.0.0.1'])}"/>
  <clusternodes><clusternode name="n1" ring0_addr="127.0.0.1" nodeid="1"/></clusternodes>
  <logging to_stderr="yes" to_syslog="no" to_logfile="no"/>
  <system state_dir="${cluster.stateDirectory(1)}" sched_rr="no" rehearsal="no"/>
  <service name="${service}"/>
  <service name="chorale/amf"/>
  <service name="chorale/cman" run_dir="${cluster.directory}"/>
  <service name="chorale/rgmanager" run_dir="${cluster.directory}"/>
  <rm fencing="no"><service name="${suffix}"><script name="${suffix}" file="${file(`rm-${suffix}`)}"/></service></rm>
</cluster>
`;
  writeFileSync(cluster.configFile(1), text);
}

export function runningScripts({ directory }: TestCluster): string {
  return ['amf-old', 'rm-old', 'amf-new', 'rm-new']
    .filter((name) => existsSync(join(directory, `${name}.runs`)))
    .join(' ');
}

export function bootId(): string {
  return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
}
