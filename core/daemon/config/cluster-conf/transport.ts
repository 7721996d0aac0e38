import type { Report } from '../errors.js';
import type { TransportName } from '../model.js';
import { childrenOf, isYes, type ClusterElement } from './element.js';

/** The transport, and whether it uses broadcast. */
export interface TransportChoice {
  readonly transport: TransportName;
  readonly broadcast: boolean;
}

const TRANSPORTS: Readonly<Record<string, TransportChoice | undefined>> = {
  udp: { transport: 'udp', broadcast: false },
  udpb: { transport: 'udp', broadcast: true },
  udpu: { transport: 'udpu', broadcast: false },
  rdma: { transport: 'iba', broadcast: false },
  knet: { transport: 'knet', broadcast: false },
};

/** Two rings become two knet links, because no other transport has more than one. */
export function chooseTransport(
  cman: ClusterElement | undefined,
  nodes: readonly ClusterElement[],
  report: Report,
): TransportChoice {
  const written = cman?.attributes.get('transport');
  const broadcast = cman?.attributes.get('broadcast');
  const word = written?.value ?? (isYes(broadcast) ? 'udpb' : 'udp');
  const choice = TRANSPORTS[word];
  const fail = (text: string): void =>
    report.problem('totem', { origin: written!.origin, key: 'cman/@transport', value: word }, text);
  if (choice === undefined) fail('must be udp, udpb, udpu, rdma or knet');
  else if (isYes(broadcast) && !choice.broadcast) {
    fail(`contradicts broadcast="${broadcast!.value}"; remove one of them`);
  }
  const [second] = nodes.flatMap((node) => childrenOf(node, 'altname'));
  if (second !== undefined && choice?.transport !== 'knet') {
    const text = 'the two rings become two knet links, which cman does not support; set transport="knet" to confirm';
    report.warn({ origin: second.origin, key: 'clusternode/altname' }, text);
  }
  return second === undefined ? (choice ?? TRANSPORTS['udp']!) : TRANSPORTS['knet']!;
}
