import type { AccessRule } from '../../../core/base/grant.js';
import type { Credentials } from '../../../core/host/contract/client-transport.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { SimulatedProgram } from '../../../core/sdk/testing/program.js';

export const rule = (services: string, rights: Partial<AccessRule> = {}): AccessRule => ({
  services: services.split(' '),
  read: [],
  write: [],
  ...rights,
});

/** A program on a simulated node that connects as this user. */
export function programOf(
  cluster: SimulatedCluster,
  node: number,
  credentials: Pick<Credentials, 'uid'> & Partial<Credentials>,
): SimulatedProgram {
  const { clock, entropy, pid } = cluster.program(node);
  const open = (service: string) => cluster.node(node).connect(service, { pid, gid: credentials.uid, ...credentials });
  return new SimulatedProgram(open, clock, entropy, pid);
}

/** `done`, or the name of the error. */
export function outcome(call: PromiseLike<unknown>): PromiseLike<string> {
  return call.then(
    () => 'done',
    ({ code, spec }: { code: unknown; spec?: string }) => spec ?? String(code),
  );
}
