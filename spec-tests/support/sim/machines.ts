import type { Processes } from '../../../core/base/processes.js';
import type { Capabilities, CapabilityUser } from '../../../core/host/contract/capabilities.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { SimMachine } from '../../../core/sdk/testing/machine/machine.js';
import { SimProcessHelper } from '../../../core/sdk/testing/machine/process-helper.js';
import type { SimDisk } from '../../../core/sdk/testing/sim-disk.js';
import { LeaseTable } from '../../../core/totem/failure/lease-table.js';

const machines = new WeakMap<SimDisk, SimMachine>();

/** The machine of a node whose plugins a test lists itself. It ignores a reboot, unless the test replaces its `control`. */
export function machineOf(cluster: SimulatedCluster, nodeId: number): SimMachine {
  const disk = cluster.disk(nodeId);
  let machine = machines.get(disk);
  if (machine === undefined) {
    machines.set(disk, (machine = new SimMachine(cluster.program(nodeId).clock, disk, '/etc/corosync.conf')));
    machine.control = { reset: () => undefined, powerOff: () => undefined };
  }
  return machine;
}

/** For the option `capabilities`: switches the machine on, and gives the starting daemon a process helper, which watches no lease. */
export function bootMachine(
  cluster: SimulatedCluster,
  nodeId: number,
): Capabilities & { processes(user: CapabilityUser): Processes } {
  const machine = machineOf(cluster, nodeId);
  const helper = new SimProcessHelper(machine, cluster['simulated'](nodeId).clock!);
  machine.hasPower = true;
  return { ...machine.capabilities(), processes: helper.capability };
}

/** A process helper for the starting daemon that kills its programs when the node's lease expires. */
export function leasedHelperOf(cluster: SimulatedCluster, nodeId: number): SimProcessHelper {
  const { clock, leases } = cluster['simulated'](nodeId);
  return new SimProcessHelper(machineOf(cluster, nodeId), clock!, leases && new LeaseTable(leases.cells));
}
