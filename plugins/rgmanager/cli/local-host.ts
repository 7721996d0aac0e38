import { spawn } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { nodeClock } from 'chorale/sdk/cli';
import type { Processes } from 'chorale/sdk/engine';
import { attempt } from 'chorale/sdk/library';
import { loadConfiguration, type Host } from '../configuration/load.js';
import type { Source } from '../configuration/source.js';
import type { RmConfiguration } from '../configuration/types.js';

/** An ordinary user's PATH lacks them, but the daemon's has them. */
const SYSTEM_DIRECTORIES = '/usr/local/sbin:/usr/sbin:/sbin';

const refuse = (): never => {
  throw new Error('reading metadata can only start programs');
};

const processes: Processes = {
  end: refuse,
  watch: refuse,
  start({ program, arguments: given = [], environment }, listener) {
    const env = { PATH: `${process.env['PATH']}:${SYSTEM_DIRECTORIES}`, ...environment };
    const child = spawn(program, given, { env, stdio: ['ignore', 'pipe', 'pipe'] });
    let failure: string | undefined;
    // Warnings come last, so that they do not end up within the metadata.
    const warnings: Buffer[] = [];
    child.stdout.on('data', (bytes: Buffer) => listener({ kind: 'output', bytes }));
    child.stderr.on('data', (bytes: Buffer) => warnings.push(bytes));
    child.on('error', (error) => (failure = error.message));
    child.on('close', (exitCode, signal) => {
      listener({ kind: 'output', bytes: Buffer.concat(warnings) });
      const end = failure !== undefined ? { failure } : exitCode === null ? { signal: `${signal}` } : { exitCode };
      listener({ kind: 'ended', ...end });
    });
    return { signal: (name) => void child.kill(name as NodeJS.Signals) };
  },
};

/** This machine, outside the daemon. */
export const localHost: Host = {
  clock: nodeClock,
  processes,
  files: { list: (directory) => attempt(() => readdirSync(directory)) ?? [] },
};

/** Reads a configuration with the agents of this machine. */
export function loadHere(source: Source): Promise<RmConfiguration> {
  return new Promise((resolve) => loadConfiguration(source, localHost, resolve));
}
