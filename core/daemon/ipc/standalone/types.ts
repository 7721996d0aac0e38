/// <reference lib="esnext.disposable" preserve="true" />

/** A `Buffer`. A program without the types of Node.js sees it as a `Uint8Array`. */
export type IpcBytes = typeof globalThis extends { Buffer: { isBuffer(value: unknown): value is infer B } }
  ? B
  : Uint8Array;

/** A client's process, as the kernel reports it. */
export interface IpcCredentials {
  readonly pid: number;
  readonly uid: number;
  readonly gid: number;
}

/** A client, as its server sees it. */
export interface IpcPeer extends IpcCredentials {
  /**
   * Sends an event. Resolves to true when the client's shared memory has it, and to false if the client is gone.
   * Await it to send no faster than the client reads.
   */
  send(event: Uint8Array | string): Promise<boolean>;
  /** Ends the client's connection. */
  disconnect(): void;
}
