import type { ConfigurationView } from '../../base/configuration.js';
import type { ServiceDisk } from '../../base/service-disk.js';
import { runTask } from '../../base/workers.js';
import { fromWire } from '../../services/cmap/client/values.js';
import {
  SNAPSHOT_DISK,
  provide,
  DISK,
  type Capabilities,
  type CapabilityUser,
} from '../../host/contract/capabilities.js';
import type { Icmap } from '../../services/cmap/index.js';
import type { LocalPower } from '../machine/local-power.js';
import { StoredFiles, storedMachine } from '../machine/machine-store.js';
import type { ProcessHelper } from '../process-helper/helper.js';
import { tokens } from '../../host/contract/tokens.js';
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
    ...provide(tokens.Power, (user) => enginePower(power, user, ports)),
    ...provide(tokens.Processes, (user) => new LocalProcesses(user, ports, helper)),
    ...provide(tokens.Sockets, (user) => new LocalSockets(user, ports)),
    ...provide(tokens.Workers, (user) => new LocalWorkers(user, ports)),
  };
}

/** The capabilities of a replayed node: they have no external effects, and their events come from the recording through the same ports. */
export function replayedCapabilities(map: Icmap, ports: EventPorts): Capabilities {
  const noop = (): void => undefined;
  const disk = (user: CapabilityUser): ServiceDisk => ({
    submit: (_request, done) => void ports.once(user, 'a disk request', done),
  });
  return {
    ...internalCapabilities(map),
    ...provide(DISK, disk),
    ...provide(SNAPSHOT_DISK, disk),
    ...provide(tokens.RecordDisk, (user) => recordDiskOf(user, ports)),
    ...provide(tokens.Power, (user) => ({
      open: () => {
        throw new Error('this is a replay');
      },
      restartMachine: noop,
      powerOff: noop,
      arm: (device, _seconds, listener) => {
        ports.open(user, `watchdog ${device}`, listener);
        return { keepAlive: noop, close: noop };
      },
    })),
    ...provide(tokens.Processes, (user) => ({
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
    })),
    ...provide(tokens.Workers, (user) => ({
      run: (task, input, done) =>
        void ports.open<TaskEnd>(user, 'a task', ({ failure }) =>
          done(failure === undefined ? runTask(task, input) : { failure }),
        ),
    })),
    ...provide(tokens.Sockets, (user) => ({
      listen: ({ path }, listener) => {
        ports.open(user, `socket ${path}`, listener);
        return { write: noop, end: noop, close: noop };
      },
    })),
  };
}

/** Capabilities that need only the node's cmap and store. */
export function internalCapabilities(map: Icmap): Capabilities {
  return {
    ...provide(tokens.Configuration, (user) => configurationView(map, user)),
    ...provide(tokens.Files, ({ store }) => new StoredFiles(store)),
    ...provide(tokens.MachineState, ({ store }) => storedMachine(store)),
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
