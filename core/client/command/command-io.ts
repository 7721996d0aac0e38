import type { Command } from 'commander';
import type { DemoOptions } from './demo-options.js';
import type { DaemonChoice, Output } from './context.js';
import type { Terminal } from './screen.js';
import type { Style } from './style.js';

// These types are part of the SDK, which has to compile without the type declarations of Node.js.

/** A terminal whose size can change. */
export interface DrawingTerminal extends Terminal {
  on(event: 'resize', listener: () => void): unknown;
  off(event: 'resize', listener: () => void): unknown;
}

/** The part of `process.stdin` that commands use. */
export interface StandardInput extends AsyncIterable<Uint8Array> {
  readonly isTTY: boolean;
  setRawMode(isRaw: boolean): this;
  resume(): unknown;
  pause(): unknown;
  on(event: 'data' | 'end', listener: (bytes: Uint8Array) => void): unknown;
  off(event: 'data' | 'end', listener: (bytes: Uint8Array) => void): unknown;
}

/** The input and output of a command. */
export interface CommandIo extends Output {
  readonly style: Style;
  readonly stdin: StandardInput;
  /** Standard output as a terminal; absent if it is a pipe or a file. */
  readonly terminal?: DrawingTerminal;
  /** Writes to standard output without adding a newline. */
  write(text: string): void;
  /** Aborted by Ctrl-C, for commands that run until then. */
  untilInterrupted(): AbortSignal;
  /** Runs the demo and resolves to whether it succeeded. */
  demo(options: DemoOptions): Promise<boolean>;
}

/** Sets the exit code of a command that does not throw. */
export type Finish = (exitCode: number) => void;

/** The second argument of a `CommandFamily`. */
export interface CommandContext {
  readonly io: CommandIo;
  /** The daemon that the options select. Call it in an action: the options are not parsed before. */
  daemon(): DaemonChoice;
  readonly finish: Finish;
}

/** Adds a family of commands to the program. */
export type CommandFamily = (program: Command, context: CommandContext) => void;
