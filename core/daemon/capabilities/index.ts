import type { ConfigurationView } from '../../base/configuration.js';
import type { Power } from '../../base/power.js';
import type { Processes } from '../../base/processes.js';
import type { ServiceDisk } from '../../base/service-disk.js';
import type { Sockets } from '../../base/sockets.js';
import { runTask, type Workers } from '../../base/workers.js';
import { fromWire } from '../../services/cmap/client/values.js';
import type { Capabilities, CapabilityUser } from '../../host/contract/capabilities.js';
import type { Icmap } from '../../services/cmap/index.js';
import type { LocalPower } from '../machine/local-power.js';
import { StoredFiles, storedMachine } from '../machine/machine-store.js';
import type { ProcessHelper } from '../process-helper/helper.js';
import { enginePower } from './engine-power.js';
import type { EventPorts } from './event-ports.js';
import { LocalProcesses, endListener } from './local-processes.js';
import { LocalSockets } from './local-sockets.js';
import { LocalWorkers, type TaskEnd } from './local-workers.js';
import { recordDiskOf } from './record-disks.js';

export function daemonCapabilities(
  map: Icmap,
  power: LocalPower,
  ports: EventPorts,
  helper: ProcessHelper,
): Capabilities {
  return {
    ...internalCapabilities(map),
    power: (user) => enginePower(power, user, ports),
    processes: (user) => new LocalProcesses(user, ports, helper),
    sockets: (user) => new LocalSockets(user, ports),
    workers: (user) => new LocalWorkers(user, ports),
  };
}

/** The capabilities of a replayed node: they have no external effects, and their events come from the recording through the same ports. */
export function replayedCapabilities(map: Icmap, ports: EventPorts): Capabilities {
  const noop = (): void => undefined;
  const disk: Capabilities[string] = (user): ServiceDisk => ({
    submit: (_request, done) => void ports.once(user, 'a disk request', done),
  });
  return {
    ...internalCapabilities(map),
    disk,
    snapshotDisk: disk,
    recordDisk: (user) => recordDiskOf(user, ports),
    power: (user): Power => ({
      open: () => {
        throw new Error('this is a replay');
      },
      restartMachine: noop,
      powerOff: noop,
      arm: (device, _seconds, listener) => {
        ports.open(user, `watchdog ${device}`, listener);
        return { keepAlive: noop, close: noop };
      },
    }),
    processes: (user): Processes => ({
      start: ({ program }, listener) => {
        ports.open(user, `process ${program}`, listener);
        return { signal: noop };
      },
      end: (name, ended, failed) => void ports.open(user, `end of ${name}`, endListener(ended, failed)),
      exemptFromLease: noop,
      killAt: noop,
      follow: ({ name }, changed) => {
        ports.open(user, `program ${name}`, changed);
        return { stop: noop };
      },
      watch: (pid, _depth, ended) => {
        ports.open(user, `watch on ${pid}`, ended);
        return { stop: noop };
      },
    }),
    workers: (user): Workers => ({
      run: (task, input, done) =>
        void ports.open<TaskEnd>(user, 'a task', ({ failure }) =>
          done(failure === undefined ? runTask(task, input) : { failure }),
        ),
    }),
    sockets: (user): Sockets => ({
      listen: ({ path }, listener) => {
        ports.open(user, `socket ${path}`, listener);
        return { write: noop, end: noop, close: noop };
      },
    }),
  };
}

/** Capabilities that need only the node's cmap and store. */
export function internalCapabilities(map: Icmap): Capabilities {
  return {
    configuration: (user) => configurationView(map, user),
    files: ({ store }) => new StoredFiles(store),
    machine: ({ store }) => storedMachine(store),
  };
}

/** An engine's read-only view of the node's cmap. */
function configurationView(map: Icmap, user: CapabilityUser): ConfigurationView {
  return {
    get: (key) => {
      const value = map.get(key);
      return value && fromWire(value.type, value.bytes.slice())?.value;
    },
    keys: (prefix) => [...map.keys(prefix)],
    follow: (prefix, changed) =>
      user.onEnd(map.follow(prefix, ({ key }) => user.run('configuration', () => changed(key)))),
  };
}
