import { copyFileSync, writeFileSync } from 'node:fs';
import { satelliteKey } from '../../../core/base/satellite-keys.js';
import { readMaster } from '../../../core/daemon/config/satellite-keys.js';
import { sodiumCipher } from '../../../core/platform/sodium-cipher.js';
import type { ClusterSettings } from './lab-configuration.js';
import { Lab, type Daemon } from './lab.js';

/** Three ring nodes, the last of them Corosync's, and hosts for satellites, whose node ids are 1000 more than their hosts' numbers if not said otherwise. */
export class SatelliteLab extends Lab {
  /**
   * @param token timeout of the ring's token in ms
   * @param clientsOutside see ClusterSettings; several satellites can be on one host then
   * @param ring replaces settings of the ring
   */
  constructor(hosts: number, token = 1000, clientsOutside = false, ring: Partial<ClusterSettings> = {}) {
    const settings = { nodes: 3, hosts, transport: 'udpu', token, clientsOutside, ...ring } as const;
    super(settings);
    // A file of its own, as the ring's key may be rotated.
    copyFileSync(this.keyFile, this.masterKeyFile);
    const section = ['satellites {', `  keyfile: ${this.masterKeyFile}`, '  nodeids: 1000-1999', '}'];
    this.configure({ ...settings, sections: [section.join('\n')] });
  }

  get masterKeyFile(): string {
    return this.file('satellites.key');
  }

  /** A satellite on a host, not started. It knows these ring nodes to begin with. */
  satellite(host: number, parents: readonly number[] = [1], nodeId = 1000 + host): Daemon {
    const keyFile = this.file(`${nodeId}.key`);
    writeFileSync(keyFile, satelliteKey(sodiumCipher, readMaster(sodiumCipher, this.masterKeyFile, 'the key'), nodeId));
    const satellite = this.daemon(host, 'chorale', `${nodeId}`);
    satellite.configuration = this.file(`${nodeId}.conf`);
    const sections = [
      'totem {\n  version: 2\n  cluster_name: lab\n}',
      `satellite {\n  nodeid: ${nodeId}\n  keyfile: ${keyFile}\n  parents: ${parents.map((node) => `10.77.0.${node}`).join(' ')}\n}`,
      'logging {\n  to_stderr: yes\n  to_syslog: no\n  timestamp: hires\n}',
      'system {\n  sched_rr: no\n  rehearsal: no\n}',
    ];
    writeFileSync(satellite.configuration, `${sections.join('\n')}\n`);
    return satellite;
  }
}

/** Where a satellite is: its parent's node id, 0 before the first. */
export function parentOf(satellite: Daemon): number {
  return Number(/= (\d+)/.exec(satellite.exec('corosync-cmapctl', '-g', 'runtime.satellite.parent'))?.[1] ?? 0);
}
