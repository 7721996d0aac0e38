import { createHash } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { messageOf } from '../../base/errors.js';
import { REQUIRE, bundleService, checkSize } from '../../features/coordination/cli/bundle.js';
import { ONLY_DEFINITION } from '../../features/coordination/defined/plugin.js';
import type { Definition } from '../../features/coordination/defined/thread.js';
import { importOnce } from '../../host/loading/import-module.js';
import { defaultExport } from '../../host/loading/import-plugin.js';
import type { Plugin } from '../../host/contract/plugin.js';
import { DEFINITION } from '../../client/protocol/sessions.js';

/** The code of a service for simulated deployments. */
export interface ServiceCode {
  /** Tells the code apart. */
  readonly hash: string;
  readonly byNode: ReadonlyMap<number, Definition>;
}

/**
 * Unlike the `require` of a service's thread, it sets no global, and finds the test's copy of Chorale. That is imported, because
 * Node.js cannot require an ES module that a test runner's failed `require` has left unlinked.
 */
function ownRequire(bundle: string): string {
  const imports = Array.from(
    bundle.matchAll(/require\(("chorale(?:\/[\w/]+)?")\)/g),
    ([, name]) => `[${name}, await import(${name})]`,
  );
  const other = `process.getBuiltinModule('module').createRequire(${JSON.stringify(import.meta.url)})`;
  return `var require = ((own, other) => Object.assign((name) => own.get(name) ?? other(name), other))(new Map([${imports.join()}]), ${other});`;
}

export function isFile(service: unknown): service is string | URL {
  return typeof service === 'string' || service instanceof URL;
}

/** Bundles and imports each file once, for all seeds. */
export class ServiceCodes {
  private readonly known = new Map<string | Plugin, Promise<ServiceCode>>();

  constructor(private readonly nodes: readonly number[]) {}

  async of(service: string | URL | Plugin): Promise<ServiceCode> {
    const key = isFile(service) ? pathOf(service) : service;
    if (!this.known.has(key)) this.known.set(key, isFile(key) ? this.bundled(key) : this.given(key));
    return this.known.get(key)!;
  }

  private async given(service: Plugin): Promise<ServiceCode> {
    const definition = definitionOf(service, 'the argument of deploy');
    return { hash: `object ${this.known.size}`, byNode: new Map(this.nodes.map((node) => [node, definition])) };
  }

  /** As in a cluster, each node has its own instance of the module, and no files beside it. */
  private async bundled(file: string): Promise<ServiceCode> {
    const bundle = await bundleService(file);
    for (const warning of bundle.warnings) process.emitWarning(warning);
    checkSize(bundle);
    const code = Buffer.from(bundle.code).toString();
    const text = code.replace(REQUIRE, () => ownRequire(code));
    const byNode = new Map<number, Definition>();
    const directory = await mkdtemp(join(tmpdir(), 'chorale-deployed-'));
    process.setSourceMapsEnabled(true);
    try {
      for (const node of this.nodes) {
        const copy = join(directory, `bundle-${node}.mjs`);
        await writeFile(copy, text);
        byNode.set(node, definitionOf(defaultExport(await importOnce(pathToFileURL(copy).href)), 'its default export'));
      }
    } catch (cause) {
      const remedy =
        Object(cause).code === 'ERR_MODULE_NOT_FOUND' ? '. Install esbuild, and import by constant names' : '';
      throw new Error(`the bundle of ${file} does not load: ${messageOf(cause)}${remedy}`, { cause });
    } finally {
      await rm(directory, { recursive: true });
    }
    return { hash: createHash('sha256').update(bundle.code).digest('hex'), byNode };
  }
}

function pathOf(file: string | URL): string {
  return typeof file === 'string' && !file.startsWith('file:') ? resolve(file) : fileURLToPath(file);
}

function definitionOf(service: unknown, subject: string): Definition {
  if (Object.hasOwn(Object(service), ONLY_DEFINITION)) return Object(service)[DEFINITION];
  throw new TypeError(`${subject} is not the unchanged result of defineService`);
}
