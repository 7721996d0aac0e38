import type { Logger, Sockets } from 'chorale/sdk/engine';
import { BrokenStream, PacketReader, reply } from '../libcman/packet.js';
import type { Packet } from '../libcman/packet.js';
import { Errno } from '../libcman/protocol.js';
import { Program } from './program.js';

export interface ProgramEvents {
  opened(program: Program): void;
  asked(program: Program, request: Packet): void;
  closed(program: Program): void;
}

/** cman's two sockets: one for programs, one for administrators. */
export class ProgramSockets {
  constructor(
    private readonly sockets: Sockets,
    private readonly log: Logger,
    private readonly events: ProgramEvents,
  ) {}

  open(directory: string): void {
    this.listen(`${directory}/cman_client`, 0o660, false);
    this.listen(`${directory}/cman_admin`, 0o600, true);
  }

  private listen(path: string, mode: number, isForAdministrators: boolean): void {
    const connected = new Map<number, readonly [Program, PacketReader]>();
    const socket = this.sockets.listen({ path, mode }, (event) => {
      if (event.kind === 'listening') return;
      if (event.kind === 'failed') {
        const advice = 'stop the other cman, or name a directory of this node in "run_dir" of its service section';
        this.log.log('error', `programs of cman cannot connect at ${path}: ${event.why}; ${advice}`);
        return;
      }
      const { connection } = event;
      if (event.kind === 'connected') {
        const program = new Program(isForAdministrators, !isForAdministrators, (bytes) =>
          socket.write(connection, bytes),
        );
        connected.set(connection, [program, new PacketReader()]);
        this.events.opened(program);
        return;
      }
      const [program, reader] = connected.get(connection) ?? [];
      if (program === undefined || reader === undefined) return;
      if (event.kind === 'received') {
        if (this.read(program, reader, event.bytes)) return;
        socket.end(connection);
      }
      connected.delete(connection);
      this.events.closed(program);
    });
  }

  /** Returns false if the stream can no longer be parsed. */
  private read(program: Program, reader: PacketReader, bytes: Uint8Array): boolean {
    try {
      for (const request of reader.read(bytes)) this.events.asked(program, request);
      return true;
    } catch (error) {
      if (!(error instanceof BrokenStream)) throw error;
      program.write(reply(error.command, -Errno.EINVAL));
      return false;
    }
  }
}
