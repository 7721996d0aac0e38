import { randomUUID } from 'node:crypto';
import {
  appendFileSync,
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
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

/** An RDMA adapter under a test's control. Each process with its environment has one. README.md lists the commands. */
export class Card {
  /** An unlinked file, which disappears with this process. */
  private readonly commands: number;
  private readonly sysfs = join(tmpdir(), `sysfs-${randomUUID()}`);
  readonly environment: Readonly<Record<string, string>>;

  constructor() {
    const name = join(tmpdir(), `card-${randomUUID()}`);
    this.commands = openSync(name, 'ax+');
    unlinkSync(name);
    this.environment = {
      LD_LIBRARY_PATH: buildCard(),
      RDMA_CARD: `/proc/${process.pid}/fd/${this.commands}`,
      SYSFS_PATH: this.sysfs,
    };
  }

  tell(...commands: readonly string[]): void {
    appendFileSync(this.commands, commands.map((command) => `${command}\n`).join(''));
  }

  /** Makes an interface look like IPoIB on a device of the host whose address is `host`. Call `clearIpoib` or `remove` afterwards. */
  setIpoib(name: string, host: string, device: 0 | 1, pkey = 0xffff): void {
    const gid = [0xfe, 0x80, 0, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 0, device, Number(host.split('.')[3])];
    const files = {
      broadcast: [
        0,
        0xff,
        0xff,
        0xff,
        0xff,
        0x12,
        0x40,
        0x1b,
        pkey >> 8,
        pkey & 0xff,
        0,
        0,
        0,
        0,
        0,
        0,
        0xff,
        0xff,
        0xff,
        0xff,
      ],
      address: [0x80, 0, 2, 8, ...gid],
    };
    const directory = join(this.sysfs, 'class/net', name);
    mkdirSync(directory, { recursive: true });
    for (const [file, bytes] of Object.entries(files)) {
      // A daemon may read the file at any time.
      writeFileSync(join(directory, 'next'), `${bytes.map((byte) => byte.toString(16).padStart(2, '0')).join(':')}\n`);
      renameSync(join(directory, 'next'), join(directory, file));
    }
  }

  clearIpoib(): void {
    rmSync(this.sysfs, { recursive: true, force: true });
  }

  /** Makes this process load the stand-in as libibverbs.so.1. Call once per process. */
  plugIn(): void {
    process.env['RDMA_CARD'] = this.environment['RDMA_CARD'];
    process.env['SYSFS_PATH'] = this.sysfs;
    process.dlopen({ exports: {} }, LIBRARY);
  }

  remove(): void {
    closeSync(this.commands);
    this.clearIpoib();
  }
}
