import type { MessageView } from 'chorale/sdk/library';
import { setBit } from '../libcman/fields.js';
import { dataPacket, eventPacket } from '../libcman/packet.js';
import { PORTS, Reason } from '../libcman/protocol.js';
import { ADDRESS_BYTES, Notice, type Address } from '../model/messages.js';
import type { RingLink } from '../ring-link.js';
import type { Program } from './program.js';
import { Refusal } from './refusal.js';

/** The flag of a data message that requests safe delivery. */
const SAFE = 0x02000000;

/** This node's ports: the clients bound to them, and the delivery of their messages. */
export class Ports {
  readonly bound = new Map<number, Program>();

  constructor(private readonly ring: RingLink) {}

  /** A bit for each port in use. Port 0 is cman's own. */
  get bitmap(): Uint8Array {
    const bits = new Uint8Array(PORTS / 8);
    for (const port of [0, ...this.bound.keys()]) setBit(bits, port);
    return bits;
  }

  /** A client has one port: binding another releases the first. */
  bind(program: Program, port: number): void {
    if (port === 0 || port >= PORTS || !program.mayListen) throw new Refusal('EINVAL');
    const owner = this.bound.get(port);
    if (owner !== undefined && owner !== program) throw new Refusal('EADDRINUSE');
    if (program.port !== port) this.release(program);
    program.port = port;
    this.bound.set(port, program);
    this.ring.send(Uint8Array.of(Notice.PORT_OPENED, port));
  }

  release(program: Program): void {
    if (program.port === undefined) return;
    this.bound.delete(program.port);
    this.ring.send(Uint8Array.of(Notice.PORT_CLOSED, program.port));
    program.port = undefined;
  }

  /** Sends a client's data. Port 0 is reserved, and selects the port that the client is bound to. */
  send(program: Program, target: number, wanted: number, flags: number, data: Uint8Array): void {
    const port = wanted === 0 ? (program.port ?? 0) : wanted;
    if (!program.mayListen || port === 0 || port >= PORTS) throw new Refusal('EINVAL');
    const address = { port, sourcePort: program.port ?? 0, flags, target };
    this.ring.push(address, data, (flags & SAFE) !== 0 ? 1 : 0);
  }

  deliver({ port, source, sourcePort }: Address, message: MessageView, at: number): void {
    const program = this.bound.get(port);
    if (program === undefined) return;
    const data = message.copy(at + ADDRESS_BYTES, message.length - at - ADDRESS_BYTES);
    program.write(dataPacket(source, sourcePort, data));
  }

  /** Notifies the local client when the same port opens or closes on a node. */
  changed(node: number, port: number, isOpen: boolean): void {
    this.bound.get(port)?.write(eventPacket(isOpen ? Reason.PORT_OPENED : Reason.PORT_CLOSED, node));
  }
}
