/** A command has exited with 1. The message is its output. */
export class Refusal extends Error {}

/**
 * An impatient operator, of a simulated cluster or of real daemons. Each method is one command of the manual, and resolves the moment
 * that the command returns: it never waits for the cluster to settle. Workloads run and check their promises all the time.
 *
 * A number names a host. The first hosts are 1 to N, with these node ids; each new host takes the next unused number.
 */
export interface Operator {
  /** The hosts in the nodelist, in ascending order. A copy. */
  readonly hosts: readonly number[];
  /** Whether the other listed hosts go on once this one has stopped, or failed. From the manual's rules, never from the product. */
  keepsQuorumWithout(host: number, hasFailed?: boolean): boolean;

  /** `chorale node drain` on that host, or `chorale node drain HOST` on `from`. */
  drain(host: number, from?: number): Promise<void>;
  /** `chorale node resume` on that host. */
  resume(host: number): Promise<void>;
  /** `systemctl stop choraled`: SIGTERM, until the process has ended. */
  stop(host: number): Promise<void>;
  /**
   * `systemctl start choraled`: until the daemon accepts commands. Its catch-up is slow. Only a simulated host can reboot before,
   * because the real ones share this machine's kernel.
   */
  start(host: number, options?: { readonly afterReboot?: boolean }): Promise<void>;
  /** Repeats `chorale status` on that host until it shows every listed node, with quorum and the device's vote. */
  awaitVotes(host: number): Promise<void>;
  /** Repeats `chorale status --check` on that host until it exits with 0. */
  awaitCheck(host: number): Promise<void>;
  /** `chorale node token` on `sponsor`, and `chorale join` on a new host, whose catch-up is slow. Resolves with that host. */
  join(sponsor: number): Promise<number>;
  /** `chorale node remove HOST` on `from`. */
  remove(host: number, from: number): Promise<void>;
  /** `chorale config push` of a file with one changed setting. Rejects unless every host then has it. */
  push(from: number): Promise<void>;
  /** `chorale key rotate`. Rejects unless every host then has a new key. */
  rotateKey(from: number): Promise<void>;
  /** `chorale recover` with the confirmation that all absent hosts are off. They leave the nodelist. */
  recover(survivor: number): Promise<void>;

  /** Installs today's release on a stopped host. */
  install(host: number): Promise<void>;
  /** Empties the state directory of a stopped host. */
  replaceDisk(host: number): Promise<void>;
  /**
   * Cuts the power of these hosts, and resolves when the others have formed a ring. This is not planned work: they may be fenced, and
   * delays are excused until the others serve again.
   */
  fail(hosts: readonly number[]): Promise<void>;

  /**
   * Runs steps that cost the quorum, and then waits until the workloads are served again. Delays are excused meanwhile. Durable state
   * must survive, and so must state in memory unless all hosts were off together.
   */
  outage(steps: () => Promise<void>): Promise<void>;
  /** Rejects unless the command ends promptly in a `Refusal`, and leaves the files, the members and the workloads as they were. */
  refused(command: () => Promise<unknown>): Promise<void>;
}
