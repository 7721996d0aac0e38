import { randomUUID } from 'node:crypto';
import { appendFileSync, closeSync, existsSync, openSync, unlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execFileSync } from '../../commands.js';

// This file is spec-tests/support/lab/verbs/... in the sources and dist/spec-tests/support/lab/verbs/... in a build.
const CHECKOUT = [new URL('../../../../', import.meta.url), new URL('../../../../../', import.meta.url)]
  .map((url) => fileURLToPath(url))
  .find((folder) => existsSync(join(folder, 'package.json')))!;
const LIBRARY = join(CHECKOUT, 'node_modules/.cache/verbs/libibverbs.so.1');

/** The stand-in is compiled against the real library's header, so that its layouts are the real ones. */
export const canBuildCard = existsSync('/usr/include/infiniband/verbs.h');

let isBuilt = false;

/** Builds the stand-in for libibverbs where that is needed; returns the folder for LD_LIBRARY_PATH. */
export function buildCard(): string {
  if (!isBuilt)
    execFileSync('make', ['-s', '-C', join(CHECKOUT, 'spec-tests/support/lab/verbs')], { stdio: 'inherit' });
  isBuilt = true;
  return dirname(LIBRARY);
}

/** An RDMA adapter under a test's control. Each process with its environment has one, with one port. README.md lists the commands. */
export class Card {
  /** An unlinked file, which disappears with this process. */
  private readonly commands: number;
  readonly environment: Readonly<Record<string, string>>;

  constructor() {
    const name = join(tmpdir(), `card-${randomUUID()}`);
    this.commands = openSync(name, 'ax+');
    unlinkSync(name);
    this.environment = { LD_LIBRARY_PATH: buildCard(), RDMA_CARD: `/proc/${process.pid}/fd/${this.commands}` };
  }

  tell(...commands: readonly string[]): void {
    appendFileSync(this.commands, commands.map((command) => `${command}\n`).join(''));
  }

  /** Makes this process load the stand-in as libibverbs.so.1. Call once per process. */
  plugIn(): void {
    process.env['RDMA_CARD'] = this.environment['RDMA_CARD'];
    process.dlopen({ exports: {} }, LIBRARY);
  }

  remove(): void {
    closeSync(this.commands);
  }
}
