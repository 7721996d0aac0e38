import { DatagramTransport } from './datagram-transport.js';
import type { TransportOptions } from './options.js';
import type { Transport } from './transport.js';
import { MulticastCarrier } from './udp.js';
import { UdpuCarrier } from './udpu.js';
import { VerbsCarrier } from './verbs-carrier.js';

const CARRIERS = { udp: MulticastCarrier, udpu: UdpuCarrier, iba: VerbsCarrier };

/**
 * Binds the sockets of one node, and resolves once all are bound. Nothing is received before `open` is called on the result. Rejects
 * with an Error that includes the remedy if a socket cannot be bound after all attempts (5.5 s by default).
 */
export async function openTransport(options: TransportOptions): Promise<Transport> {
  const transport = new DatagramTransport(options, CARRIERS[options.transport]);
  try {
    await transport.bind();
    transport.setPeers(options.peers);
  } catch (error) {
    transport.close();
    throw error;
  }
  return transport;
}
