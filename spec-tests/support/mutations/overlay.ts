import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { PatchedModule } from './patch.js';

const CHECKOUT = resolve(import.meta.dirname, '../../..');

/**
 * A temporary tree of symbolic links to the checkout, in which one module is replaced. A loader hook could replace it too, but would
 * more than double the time to load the engine, which every mutation does again.
 */
export class Overlay {
  private readonly root = mkdtempSync(join(tmpdir(), 'chorale-mutation-'));

  constructor({ path, code }: PatchedModule) {
    let place = '';
    for (const part of relative(CHECKOUT, path).split('/')) {
      mkdirSync(join(this.root, place), { recursive: true });
      for (const name of readdirSync(join(CHECKOUT, place))) {
        if (name !== part) symlinkSync(join(CHECKOUT, place, name), join(this.root, place, name));
      }
      place = join(place, part);
    }
    writeFileSync(join(this.root, place), `${code}\nglobalThis.mutated = true;\n`, { flag: 'wx' });
  }

  /** Turns the result of `programFile` into the arguments for the same program in this tree. */
  argumentsFor(program: readonly string[]): string[] {
    const moved = program.map((word) =>
      word.startsWith('file:')
        ? word.replace(pathToFileURL(CHECKOUT).href, pathToFileURL(this.root).href)
        : word.replace(CHECKOUT, this.root),
    );
    return ['--preserve-symlinks', '--preserve-symlinks-main', ...moved];
  }

  remove(): void {
    rmSync(this.root, { recursive: true });
  }
}
