import { realpathSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { dirname, isAbsolute, resolve } from 'node:path';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import type { Logger } from '../../base/logger.js';
import { importsOf } from '../../host/loading/fingerprint.js';
import { findUp } from '../../host/loading/fresh-url.js';
import type { PluginImporter } from '../../host/loading/import-plugin.js';
import { isOwn } from '../../host/loading/own-code.js';
import { toJson } from './format.js';

/** The files of a plugin, by their real paths, and the symbolic links through which its imports have reached them. */
export interface PluginFiles {
  readonly entry: string;
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly links: ReadonlyMap<string, string>;
}

/** A plugin as it was imported from `place`. `packed` is its PluginFiles as JSON, gzip and base64; it is missing if they are too large. */
export interface PluginCode {
  readonly place: string;
  readonly packed?: string;
}

/** Other files beside a module may be secret, and a recording ends up in bug reports. */
const CODE_URL = /\bnew URL\(\s*['"]([^'":]+\.(?:proto|wasm))['"]/g;
/** The recorder stops if 8 MiB wait for the disk, and it writes the code of a start or a reload at once. */
const MAX_PACKED_BYTES = 4 * 1024 * 1024;
/** Nothing larger would fit, and encoding it would hold up the ring. */
const MAX_FILES_BYTES = 4 * MAX_PACKED_BYTES;

/** Reads the code of each plugin that a recorded daemon imports. */
export class CodeCollector {
  /** The last import from each place. */
  readonly latest = new Map<string, PluginCode>();
  /** Is told of code that differs from the last import. Before it is set, all code goes into the recording's header. */
  onChange: ((code: PluginCode) => void) | undefined;
  private readonly maxBytes: number;

  /** @param limitBytes the recording's size limit. A recording whose header is cut off cannot be read, so code gets half of it. */
  constructor(
    private readonly log: Logger,
    limitBytes: number,
  ) {
    this.maxBytes = Math.min(MAX_PACKED_BYTES, limitBytes / 2);
  }

  wrap(importPlugin: PluginImporter): PluginImporter {
    return async (place, options) => {
      if (!isAbsolute(place) || isOwn(place)) return importPlugin(place, options);
      const packed = await pack(place).catch(() => undefined);
      const plugin = await importPlugin(place, options);
      const inHeader = this.onChange
        ? 0
        : [...this.latest.values()].reduce((sum, one) => sum + (one.packed?.length ?? 0), 0);
      const code = packed !== undefined && inHeader + packed.length <= this.maxBytes ? { place, packed } : { place };
      if (code.packed === undefined)
        this.log.log('warning', `plugin ${place} is too large for the flight recorder: keep its files for a replay`);
      if (this.latest.get(place)?.packed !== code.packed) this.onChange?.(code);
      this.latest.set(place, code);
      return plugin;
    };
  }
}

/** Packs a module with all that it names by a constant, and the package.json files that tell Node.js how to load them. */
async function pack(place: string): Promise<string | undefined> {
  const entry = realpathSync(place);
  const [wanted, files, links] = [new Set([entry]), new Map<string, Uint8Array>(), new Map<string, string>()];
  let total = 0;
  for (const file of wanted) {
    // A comment may name a file that does not exist.
    const bytes = await readFile(file).catch(() => undefined);
    if (bytes === undefined) continue;
    if ((total += bytes.length) > MAX_FILES_BYTES) return undefined;
    files.set(file, new Uint8Array(bytes));
    wanted.add(findUp(dirname(file), 'package.json') ?? file);
    for (const [, name] of bytes.toString().matchAll(CODE_URL)) wanted.add(resolve(dirname(file), name!));
    for (const { found, packageName } of await importsOf(file, bytes)) {
      if (isOwn(found)) continue;
      wanted.add(found);
      const installed = packageName && findUp(dirname(file), `node_modules/${packageName}`);
      if (!installed) continue;
      const real = realpathSync(installed);
      wanted.add(`${real}/package.json`);
      if (real !== installed) links.set(installed, real);
    }
  }
  return (await promisify(gzip)(toJson({ entry, files, links } satisfies PluginFiles))).toString('base64');
}
