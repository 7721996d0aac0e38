import { portsPart, type PortsPart } from '../../../../daemon/parts/machine.js';
import { definePart, type Part, type PartContext } from '../../../../daemon/parts/part.js';
import { provide, type CapabilityUser } from '../../../../host/contract/capabilities.js';
import { HeapPool } from '../../budget/heap-pool.js';
import { SERVICE_ENVIRONMENT, type ServiceEnvironment } from '../../defined/environment.js';
import { SERVICE_THREADS, type OpenThread } from '../../defined/thread.js';

/** Lets defined services open their threads. A replay runs no handler, because the recording has the threads' events. */
export const serviceThreadsPart = definePart('service threads', {
  uses: { ports: portsPart },
  create: (daemon, { ports }) => partOf(daemon, ports, (code, listener) => code.open(listener)),
  replay: {
    uses: { ports: portsPart },
    create: (daemon, { ports }) => partOf(daemon, ports, () => ({ send: () => undefined, close: () => undefined })),
  },
});

function partOf(daemon: PartContext, { ports }: PortsPart, open: OpenThread): Part {
  const capability = (user: CapabilityUser): OpenThread => {
    // An engine outlives many threads, each of which keeps its code in memory.
    const closers = new Set<() => void>();
    user.onEnd(() => closers.forEach((close) => close()));
    return (code, listener) => {
      const port = ports.open(user, 'an event of its thread', listener);
      const thread = open(code, (event) => port.emit(event));
      const close = (): void => {
        closers.delete(close);
        port.close();
        thread.close();
      };
      closers.add(close);
      return { send: (job) => thread.send(job), kill: () => thread.kill?.(), close };
    };
  };
  const heap = new HeapPool();
  const environment = (user: CapabilityUser): ServiceEnvironment => ({
    settings: () => daemon.config.serviceSettings?.[user.service],
    shareHeap: (engine) => heap.join(engine, user),
    record: (open, listener) => capability(user)({ open }, listener),
  });
  return { capabilities: { ...provide(SERVICE_THREADS, capability), ...provide(SERVICE_ENVIRONMENT, environment) } };
}
