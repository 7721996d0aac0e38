import { readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { attempt, messageOf } from '../../base/errors.js';
import { failed } from '../../client/command/context.js';
import { bundleService, checkSize, type Bundle } from '../../features/coordination/cli/bundle.js';
import { importBundle } from '../../features/coordination/daemon/deployment/bundles.js';
import { importContained, looksLikeEngine } from '../../features/coordination/daemon/threads/import.js';
import { DEFINITION } from '../../client/protocol/sessions.js';

const RELATIVE_IMPORT = /\b(?:from|import|require)\s*\(?\s*['"](\.\.?\/[^'"]+)['"]/g;

/** The development node, as its services use it. */
export interface DevelopmentNode {
  deploy(bundle: Bundle): Promise<void>;
  /** Whether the state directory has a deployment of this service from an earlier run. */
  hasDeployment(service: string): Promise<boolean>;
  restart(service: string): Promise<void>;
  warn(text: string): void;
  temporaryDirectory(): string;
}

export interface DevelopedService {
  readonly name: string;
  /** The file or bundled plugin that the node imports at its start. A deployed service has none. */
  readonly place?: string;
  readonly requires?: readonly string[] | undefined;
  /** Gives the node the code that it lacks. Rejects, once, if that does not compile or serve. */
  update(): Promise<void>;
}

/** A defined service is deployed, so that it runs as it will in a cluster. Everything else is loaded from files. */
export async function openServices(places: readonly string[], node: DevelopmentNode): Promise<DevelopedService[]> {
  const services: DevelopedService[] = [];
  for (const place of places) {
    if (!isAbsolute(place) || looksLikeEngine(place)) services.push(await fromFiles(place, node));
    else services.push(await deployed(place, node).catch((error) => fromFiles(place, node, messageOf(error))));
  }
  for (const [at, { name, place }] of services.entries()) {
    const first = services.findIndex((one) => one.name === name);
    if (first < at) throw failed(`${places[first]} and ${places[at]} both define service ${name}: name only one`);
    const user = services.find(({ requires }) => requires?.includes(name));
    if (place === undefined && user) services[at] = await fromFiles(places[at]!, node, `${user.name} requires it`);
  }
  return services;
}

async function deployed(file: string, node: DevelopmentNode): Promise<DevelopedService> {
  const bundler = new Bundler(file);
  const first = (await bundler.next())!;
  if (first.fileUses.length > 0) throw new Error(first.fileUses.join('\n'));
  checkSize(first);
  const name = (await importBundle([first.code]))?.name;
  if (name === undefined) throw new Error('its default export is not the unchanged result of defineService');
  const waiting = [first];
  const update = async (): Promise<void> => {
    const bundle = waiting.pop() ?? (await bundler.next());
    if (bundle !== undefined) await node.deploy(bundle);
  };
  return { name, update };
}

async function fromFiles(
  file: string,
  node: DevelopmentNode,
  reason = 'it is part of a plugin',
): Promise<DevelopedService> {
  const load = async ({ place, refresh }: Files): Promise<DevelopedService> => {
    const plugin = await importContained(place, { directory: process.cwd() });
    const { name } = plugin.service;
    if (DEFINITION in plugin) node.warn(`service ${name} is loaded from files, and not deployed: ${reason}`);
    const bundler = new Bundler(file);
    let isDeployed: boolean | undefined;
    const update = async (): Promise<void> => {
      isDeployed ??= DEFINITION in plugin && (await node.hasDeployment(name));
      if (!isDeployed) return (await refresh()) ? node.restart(name) : undefined;
      // A deployment takes the place of a file, and its removal would delete the state. So only another one can bring the new code.
      const bundle = await bundler.next();
      if (bundle !== undefined) await node.deploy({ ...bundle, code: Buffer.from(codeAt(file, bundle)) });
    };
    return { name, place, requires: plugin.requires, update };
  };
  if (!/\.[cm]?ts$/.test(file)) return load(modules(file));
  const output = compiled(file, node.temporaryDirectory());
  try {
    await output.refresh();
  } catch (error) {
    // Node.js runs most TypeScript itself, without esbuild and also with native addons.
    return load(modules(file)).catch((second: unknown) => {
      throw failed(`${messageOf(error)}\n${messageOf(second)}`);
    });
  }
  return load(output);
}

interface Files {
  readonly place: string;
  /** Whether the code has changed since the last call. */
  readonly refresh: () => Promise<boolean>;
}

/** Files that the node imports as they are. */
function modules(place: string): Files {
  let sources = sourcesOf(place);
  const refresh = async (): Promise<boolean> => {
    const before = sources;
    sources = sourcesOf(place);
    return !isDeepStrictEqual(before, sources);
  };
  return { place, refresh };
}

/** TypeScript, as a bundle that still finds the files beside its source. */
function compiled(entry: string, directory: string): Files {
  const place = join(directory, basename(entry).replace(/[cm]?ts$/, 'mjs'));
  const bundler = new Bundler(entry);
  const refresh = async (): Promise<boolean> => {
    const bundle = await bundler.next();
    if (bundle === undefined) return false;
    writeFileSync(place, codeAt(entry, bundle));
    return true;
  };
  return { place, refresh };
}

/** The code of a bundle, with the `import.meta` of its entry file. */
function codeAt(entry: string, { code }: Bundle): string {
  const meta = JSON.stringify({ url: pathToFileURL(entry).href, filename: entry, dirname: dirname(entry) });
  return `Object.assign(import.meta, ${meta}); ${Buffer.from(code).toString().replace(/^#!/, '//')}`;
}

class Bundler {
  private inputs: readonly string[];
  private texts: readonly string[] | undefined;
  private failure: string | undefined;

  constructor(private readonly entry: string) {
    this.inputs = [entry];
  }

  /** Undefined if no source has changed since the last call. Rejects, once, if they do not compile. */
  async next(): Promise<Bundle | undefined> {
    // Read before the compiler does, so that no save is missed. After a failure, the missing piece may be any file.
    const known = new Map(this.inputs.map((file) => [file, textOf(file)]));
    if (this.failure === undefined && isDeepStrictEqual([...known.values()], this.texts)) return undefined;
    try {
      const bundle = await bundleService(this.entry);
      this.inputs = bundle.inputs.filter((file) => file === this.entry || !file.includes('/node_modules/'));
      this.texts = this.inputs.map((file) => known.get(file) ?? textOf(file));
      this.failure = undefined;
      return bundle;
    } catch (error) {
      if (this.failure === messageOf(error)) return undefined;
      this.failure = messageOf(error);
      throw error;
    }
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
