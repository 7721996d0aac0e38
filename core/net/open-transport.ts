import type { MakeCarrier } from './carrier.js';
import { DatagramTransport } from './datagram-transport.js';
import type { TransportOptions } from './options.js';
import type { Transport } from './transport.js';
import { UdpCarrier } from './udp-carrier.js';
import { MulticastAddressing } from './udp.js';
import { UdpuAddressing } from './udpu.js';
import { VerbsCarrier } from './verbs-carrier.js';

/**
 * Binds the sockets of one node, and resolves once all are bound. Nothing is received before `open` is called on the result. Rejects
 * with an Error that includes the remedy if a socket cannot be bound after all attempts (5.5 s by default).
 */
export async function openTransport(options: TransportOptions): Promise<Transport> {
  const transport = new DatagramTransport(options, carrierOf(options));
  try {
    await transport.bind();
    transport.setPeers(options.peers);
  } catch (error) {
    transport.close();
    throw error;
  }
  return transport;
}

function carrierOf(options: TransportOptions): MakeCarrier {
  if (options.transport === 'iba') return (...given) => new VerbsCarrier(options, ...given);
  const addressing = options.transport === 'udpu' ? new UdpuAddressing(options) : new MulticastAddressing(options);
  return (arena, arrived) => new UdpCarrier(options, addressing, arena, arrived);
}
