import { ipBytes } from '../../base/ip-bytes.js';
import type { Processes } from '../../base/processes.js';
import type { RunningAction } from './agents/runner.js';

/** By agent: the parameter with the address. */
const ADDRESS_PARAMETERS = new Map([
  ['IPaddr', 'ip'],
  ['IPaddr2', 'ip'],
  ['IPv6addr', 'ipv6addr'],
]);

/** @internal An address that moves with a workload. */
export interface FloatingAddress {
  readonly address: string;
  /** The interface, if it is configured. */
  readonly link?: string | undefined;
}

/** @internal A network interface of this node. */
export interface HostLink {
  readonly name: string;
  readonly hasCarrier: boolean;
  readonly networks: readonly { readonly bits: string; readonly prefix: number }[];
}

/** @internal `agent` is the name or the path of an OCF agent. Undefined if it manages no address. */
export function floatingAddressOf(
  agent: string,
  parameters: Readonly<Record<string, string>>,
): FloatingAddress | undefined {
  const address = parameters[ADDRESS_PARAMETERS.get(agent.split(/[:/]/).at(-1)!) ?? ''];
  return address === undefined ? undefined : { address, link: parameters['nic']?.split(':')[0] };
}

/** @internal `done` gets undefined if the interfaces are unknown. */
export function readLinks(processes: Processes, done: (links: HostLink[] | undefined) => void): RunningAction {
  const decoder = new TextDecoder();
  let output = '';
  const command = { program: 'ip', arguments: ['-brief', 'address', 'show'], output: true, cleanEnvironment: true };
  const running = processes.start(command, (event) => {
    if (event.kind === 'output') output += decoder.decode(event.bytes, { stream: true });
    if (event.kind === 'ended') done(event.exitCode === 0 ? parseLinks(output) : undefined);
  });
  return { kill: () => running.signal('SIGKILL') };
}

export function parseLinks(output: string): HostLink[] {
  const links = [...output.matchAll(/^([^\s@]+)\S* +([A-Z]+)\b(.*)/gm)].map(([, name, state, rest]) => ({
    name: name!,
    hasCarrier: state !== 'DOWN' && state !== 'LOWERLAYERDOWN',
    networks: [...rest!.matchAll(/(\S+)\/(\d+)/g)].map(([, ip, prefix]) => ({ bits: bitsOf(ip!), prefix: +prefix! })),
  }));
  // For a load balancer, a standby keeps the address on the loopback interface.
  return links.filter(({ name }) => name !== 'lo');
}

/** @internal The interface that has this address or would get it, if it has no carrier. */
export function deadLinkOf({ address, link }: FloatingAddress, links: readonly HostLink[]): string | undefined {
  const wanted = bitsOf(address.split('/')[0]!);
  const [configured, present] = [wanted.length + 1, wanted.length + 2];
  const fitOf = ({ bits, prefix }: HostLink['networks'][number]): number => {
    if (bits === wanted) return present;
    return !link && bits.length === wanted.length && wanted.startsWith(bits.slice(0, prefix)) ? prefix : 0;
  };
  const fits = links.map(({ name, networks }) => Math.max(name === link ? configured : 0, ...networks.map(fitOf)));
  const bestFit = Math.max(1, ...fits);
  const best = links.filter((_, at) => fits[at] === bestFit);
  return best.some(({ hasCarrier }) => hasCarrier) ? undefined : best[0]?.name;
}

function bitsOf(address: string): string {
  return Array.from(ipBytes(address) ?? [], (byte) => byte.toString(2).padStart(8, '0')).join('');
}
