import { pathToFileURL } from 'node:url';
import { attempt } from '../../base/errors.js';
import { mappedSources } from './mapped-sources.js';
import type { Origin } from './origins.js';
import type { Plugin } from '../contract/plugin.js';
import { ownFiles } from './syntax-error-location.js';

const byManifest = new WeakMap<Plugin, ModuleOrigin>();

/** The work that a plugin's module starts while it is imported. Its errors go to the latest engine of that module. */
export class ModuleOrigin implements Origin {
  readonly name: string;
  readonly hasSourceMap: boolean;
  private readonly files: readonly string[];
  private engine: Origin | undefined;
  /** The first error before there was an engine. */
  private early: Parameters<Origin['fail']> | undefined;

  /** @param fingerprint see `fingerprintOf` */
  constructor(
    file: string,
    readonly fingerprint = '',
  ) {
    this.name = `plugin ${file}`;
    const paths = [...(attempt(() => ownFiles(file)) ?? [file])];
    const sources = paths.flatMap(mappedSources);
    this.hasSourceMap = sources.length > 0;
    // A stack names an ES module by its URL, and a CommonJS one by its path.
    this.files = [...paths, ...sources].flatMap((path) => [path, pathToFileURL(path).href]);
  }

  /** Undefined for a bundled plugin, and for a manifest that was not imported. */
  static of(plugin: Plugin): ModuleOrigin | undefined {
    return byManifest.get(plugin);
  }

  /** A module runs only at its first import, so a later one from the cache has started nothing. */
  exports(plugin: Plugin): void {
    if (!byManifest.has(plugin)) byManifest.set(plugin, this);
  }

  /** Whether a line of a stack trace is in one of the plugin's files. */
  hasFrame(frame: string): boolean {
    return this.files.some((file) => frame.includes(file));
  }

  attach(engine: Origin): void {
    const { early } = this;
    [this.engine, this.early] = [engine, undefined];
    // An engine cannot be isolated in the middle of its load.
    if (early !== undefined) setImmediate(() => engine.fail(...early));
  }

  fail(what: string, error: unknown): boolean {
    if (this.engine === undefined) this.early ??= [what, error];
    return this.engine?.fail(what, error) ?? false;
  }
}
