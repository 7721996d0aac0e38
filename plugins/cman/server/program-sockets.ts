import { peerUserOf, type Logger, type Sockets } from 'chorale/sdk/engine';
import { BrokenStream, reply, type Packet } from '../libcman/packet.js';
import { Errno } from '../libcman/protocol.js';
import { Program } from './program.js';

export interface ProgramEvents {
  opened(program: Program): void;
  asked(program: Program, request: Packet): void;
  closed(program: Program): void;
}

/** cman's two sockets: one for programs, one for administrators. */
export function servePrograms(sockets: Sockets, directory: string, log: Logger, events: ProgramEvents): void {
  for (const isAdmin of [false, true]) {
    const path = `${directory}/${isAdmin ? 'cman_admin' : 'cman_client'}`;
    const connected = new Map<number, Program>();
    const socket = sockets.listen({ path, mode: isAdmin ? 0o600 : 0o660, identify: isAdmin }, (event) => {
      if (event.kind === 'listening') return;
      if (event.kind === 'failed') {
        const advice = 'stop the other cman, or name a directory of this node in "run_dir" of its service section';
        return log.log('error', `programs of cman cannot connect at ${path}: ${event.why}; ${advice}`);
      }
      const { connection } = event;
      if (event.kind === 'connected') {
        const program = new Program(
          isAdmin,
          !isAdmin,
          (bytes) => socket.write(connection, bytes),
          `uid ${peerUserOf(event) ?? 'unknown'}`,
        );
        connected.set(connection, program);
        return events.opened(program);
      }
      const program = connected.get(connection);
      if (program === undefined) return;
      if (event.kind === 'received') {
        try {
          for (const request of program.reader.read(event.bytes)) events.asked(program, request);
          return;
        } catch (error) {
          if (!(error instanceof BrokenStream)) throw error;
          program.write(reply(error.command, -Errno.EINVAL));
          socket.end(connection);
        }
      }
      connected.delete(connection);
      events.closed(program);
    });
  }
}
