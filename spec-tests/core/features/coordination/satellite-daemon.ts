import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { freePort } from '../../../../core/platform/free-port.js';
import { CHORALE, CHORALED, TestDaemon, run, start, type TestCluster } from '../../cli/processes.js';

export const SATELLITE = 1001;

export function socketIn(cluster: TestCluster, node: number): string {
  return node === SATELLITE
    ? join(cluster.directory, 'satellite/choraled.sock')
    : join(cluster.runDirectory, `choraled-n${node}.sock`);
}

/** Writes the keys and files for a satellite of node 1. The ring's `nodes` must not have started. */
export async function configureSatellite(cluster: TestCluster, nodes: readonly number[], env = {}): Promise<void> {
  const file = (name: string): string => join(cluster.directory, name);
  const port = await freePort(['127.0.0.1', '127.0.0.2', '127.0.0.3']);
  for (const more of [[], ['--satellites', `${SATELLITE}`, '--out', file('keys')]]) {
    const { code, stderr } = await run(CHORALE, ['keygen', '-k', file('ring.key'), ...more], env);
    expect(code, stderr).to.equal(0);
  }
  for (const node of nodes) {
    appendFileSync(
      cluster.configFile(node),
      `satellites {\nkeyfile: ${file('ring.key')}\nnodeids: 1000-1999\nport: ${port}\n}\n`,
    );
  }
  mkdirSync(file('satellite-state'));
  const sections = [
    'totem {\nversion: 2\ncluster_name: test\n}',
    `satellite {\nnodeid: ${SATELLITE}\nname: web\nkeyfile: ${file(`keys/satellite-${SATELLITE}.key`)}\nparents: 127.0.0.1:${port}\n}`,
    `system {\nstate_dir: ${file('satellite-state')}\n}\nlogging {\nto_stderr: yes\nto_syslog: no\n}\n`,
  ];
  writeFileSync(file('satellite.conf'), sections.join('\n'));
}

/** Resolves when the satellite is quorate. */
export async function startSatellite({ directory, daemons }: TestCluster, env = {}, program = CHORALED): Promise<void> {
  const child = start(program, ['-f', '-c', join(directory, 'satellite.conf')], {
    ...env,
    CHORALE_RUN_DIR: join(directory, 'satellite'),
  });
  daemons.push(new TestDaemon(SATELLITE, child));
  await daemons.at(-1)!.log.find(/This node is within the primary component/);
}
