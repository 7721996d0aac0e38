import { readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { attempt, messageOf } from '../../base/errors.js';
import { failed } from '../../command/context.js';
import { bundleService } from '../../coordination/cli/bundle.js';
import { importContained } from '../../coordination/daemon/threads/import.js';

const RELATIVE_IMPORT = /\b(?:from|import|require)\s*\(?\s*['"](\.\.?\/[^'"]+)['"]/g;

/** The code of a service on the development node. */
interface Code {
  /** The file or bundled plugin that the node imports. */
  readonly place: string;
  /** Whether the code has changed since the last call. Rejects, once, if it does not compile. */
  refresh(): Promise<boolean>;
}

export interface DevelopedService {
  readonly name: string;
  readonly code: Code;
}

/** @param scratch creates a temporary directory */
export async function openService(place: string, scratch: () => string): Promise<DevelopedService> {
  if (!/\.[cm]?ts$/.test(place)) return withName(new Modules(place));
  const bundle = new Bundle(place, join(scratch(), basename(place).replace(/[cm]?ts$/, 'mjs')));
  try {
    await bundle.refresh();
  } catch (error) {
    // Newer versions of Node.js run most TypeScript themselves, without esbuild and also with native addons.
    return withName(new Modules(place)).catch((second: unknown) => {
      throw Reflect.get(process.features, 'typescript') ? failed(`${messageOf(error)}\n${messageOf(second)}`) : error;
    });
  }
  return withName(bundle);
}

async function withName(code: Code): Promise<DevelopedService> {
  return { code, name: (await importContained(code.place, { directory: process.cwd() })).service.name };
}

/** Files that the node imports as they are. */
class Modules implements Code {
  private sources: Map<string, string>;

  constructor(readonly place: string) {
    this.sources = sourcesOf(place);
  }

  async refresh(): Promise<boolean> {
    const before = this.sources;
    this.sources = sourcesOf(this.place);
    return !isDeepStrictEqual(before, this.sources);
  }
}

/** TypeScript, compiled as for a deployment. */
class Bundle implements Code {
  private inputs: readonly string[] = [];
  private texts: readonly string[] | undefined;
  private failure: string | undefined;

  constructor(
    private readonly entry: string,
    readonly place: string,
  ) {}

  async refresh(): Promise<boolean> {
    // Read before the compiler does, so that no save is missed. After a failure, the missing piece may be any file.
    const known = new Map(this.inputs.map((file) => [file, textOf(file)]));
    if (this.failure === undefined && isDeepStrictEqual([...known.values()], this.texts)) return false;
    try {
      const { code, inputs } = await bundleService(this.entry);
      this.inputs = inputs.filter((file) => file === this.entry || !file.includes('/node_modules/'));
      this.texts = this.inputs.map((file) => known.get(file) ?? textOf(file));
      this.failure = undefined;
      this.write(Buffer.from(code).toString());
      return true;
    } catch (error) {
      if (this.failure === messageOf(error)) return false;
      this.failure = messageOf(error);
      throw error;
    }
  }

  /** The code still finds the files beside its source. */
  private write(code: string): void {
    const meta = { url: pathToFileURL(this.entry).href, filename: this.entry, dirname: dirname(this.entry) };
    writeFileSync(this.place, `Object.assign(import.meta, ${JSON.stringify(meta)}); ${code.replace(/^#!/, '//')}`);
  }
}

/** The texts of a module and of all that it imports by relative paths. A bundled plugin has none. */
function sourcesOf(file: string, found = new Map<string, string>()): Map<string, string> {
  if (found.has(file) || !isAbsolute(file)) return found;
  const text = textOf(file);
  found.set(file, text);
  for (const [, path] of text.matchAll(RELATIVE_IMPORT)) sourcesOf(resolve(dirname(file), path!), found);
  return found;
}

function textOf(file: string): string {
  return attempt(() => readFileSync(file, 'utf8')) ?? '';
}
