import type { Transport } from '../net/transport.js';

/** The transport of a simulated node, with controls for its process. */
export interface SimTransport extends Transport {
  /** The process dies: what was not flushed is not sent. */
  kill(): void;
  /** The process does not run: what arrives waits. */
  pause(): void;
  resume(): void;
  /** Checks the interface after `delayMs`. */
  checkInterface(delayMs: number): void;
}
