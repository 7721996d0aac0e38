import { createHash } from 'node:crypto';
import { tmpdir } from 'node:os';
import { resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { messageOf } from '../../base/errors.js';
import { bundleService, checkSize } from '../../features/coordination/cli/bundle.js';
import { ONLY_DEFINITION } from '../../features/coordination/defined/plugin.js';
import type { Definition } from '../../features/coordination/defined/thread.js';
import { importOnce } from '../../host/loading/import-module.js';
import { defaultExport } from '../../host/loading/import-plugin.js';
import { checkManifest, type Plugin } from '../../host/contract/plugin.js';
import { withBundleFile } from '../../platform/bundle-file.js';
import { DEFINITION } from '../../client/protocol/sessions.js';

/** The code of a service for simulated deployments. */
export interface ServiceCode {
  /** Tells the code apart. */
  readonly hash: string;
  readonly byNode: ReadonlyMap<number, Definition>;
  /** Takes the place of `byNode` for a plugin. */
  readonly plugins?: ReadonlyMap<number, Plugin>;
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
    const exported = new Map(this.nodes.map((node) => [node, service]));
    return codeOf(`object ${this.known.size}`, exported, 'the argument of deploy');
  }

  /** As in a cluster, each node has its own instance of the module, and no files beside it. */
  private async bundled(file: string): Promise<ServiceCode> {
    const bundle = await bundleService(file);
    for (const warning of bundle.warnings) process.emitWarning(warning);
    checkSize(bundle);
    const exported = new Map<number, unknown>();
    const load = (copy: string) => importOnce(pathToFileURL(copy).href);
    process.setSourceMapsEnabled(true);
    try {
      for (const node of this.nodes)
        exported.set(node, defaultExport(await withBundleFile(bundle.code, tmpdir(), load)));
      return codeOf(createHash('sha256').update(bundle.code).digest('hex'), exported, 'its default export');
    } catch (cause) {
      const remedy =
        Object(cause).code === 'ERR_MODULE_NOT_FOUND' ? '. Install esbuild, and import by constant names' : '';
      throw new Error(`the bundle of ${file} does not load: ${messageOf(cause)}${remedy}`, { cause });
    }
  }
}

function pathOf(file: string | URL): string {
  return typeof file === 'string' && !file.startsWith('file:') ? resolve(file) : fileURLToPath(file);
}

function codeOf(hash: string, exported: ReadonlyMap<number, unknown>, subject: string): ServiceCode {
  const [service] = exported.values();
  if (Object.hasOwn(Object(service), ONLY_DEFINITION))
    return { hash, byNode: new Map(Array.from(exported, ([node, one]) => [node, Object(one)[DEFINITION]])) };
  if (DEFINITION in Object(service) || !('sdk' in Object(service)))
    throw new TypeError(`${subject} is not the unchanged result of defineService or definePlugin`);
  checkManifest(service, subject);
  return { hash, byNode: new Map(), plugins: exported as ReadonlyMap<number, Plugin> };
}
