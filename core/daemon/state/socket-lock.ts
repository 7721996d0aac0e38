import { once } from 'node:events';
import { connect, createServer, type Server } from 'node:net';
import { identityOf } from '../../platform/directory-disk.js';
import { removeDeadSocket } from '../../platform/dead-socket.js';

/**
 * Locks a directory where the addon is missing, because Node.js has no flock(2): the holder listens on a socket. The socket is in
 * /tmp, since the directory's own path may be too long for one, and TMPDIR may differ between two processes.
 */
export class SocketLock {
  readonly unsupported = undefined;
  private server: Server | undefined;

  constructor(private readonly directory: string) {}

  async isHeld(): Promise<boolean> {
    return this.server !== undefined;
  }

  /** Resolves to false if somebody else has the lock, or had it until a crash. The next attempt then succeeds. */
  async take(): Promise<boolean> {
    const path = `/tmp/chorale-state-${await identityOf(this.directory)}`;
    const server = createServer((socket) => socket.destroy()).unref();
    try {
      await once(server.listen(path), 'listening');
      this.server = server;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error;
      await removeIfDead(path);
    }
    return this.isHeld();
  }

  async release(): Promise<void> {
    this.server?.close();
    this.server = undefined;
  }
}

async function removeIfDead(path: string): Promise<void> {
  const probe = connect(path);
  await once(probe, 'connect').catch(({ code }: NodeJS.ErrnoException) => {
    if (code === 'ECONNREFUSED') removeDeadSocket(path);
  });
  probe.destroy();
}
