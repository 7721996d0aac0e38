import type { SimulatedProcess } from '../processes.js';
import type { SimulatedSockets } from '../sockets.js';

/** The machine of a simulated node. Its files and its installed programs outlast the daemon and the power. */
export interface SimulatedMachine {
  /** The text of its corosync.conf or cluster.conf. The daemon reads it at a start and at a reload. */
  configuration: string;
  readonly hasPower: boolean;
  /** The running programs that its plugins have started. */
  readonly processes: readonly SimulatedProcess[];
  /** The sockets on which its plugins listen. */
  readonly sockets: SimulatedSockets;
  /** Undefined if there is no such file. A relative path begins at the directory of the configuration. */
  readFile(path: string): string | undefined;
  /** Creates or replaces a file. Undefined deletes it. */
  writeFile(path: string, text: string | undefined): void;
  /**
   * Installs a program, such as an agent, under its path or its name. `run` gets each process that a plugin starts from it, and ends
   * that with `exit`. Any other program fails to start, with ENOENT.
   */
  install(program: string, run: (process: SimulatedProcess) => void): void;
  /** Runs an action after a delay in virtual time, unless the machine loses power before. */
  after(delayMs: number, action: () => void): void;
}
