import { isAbsolute } from 'node:path';
import { pathToFileURL } from 'node:url';
import { PluginError } from '../contract/errors.js';
import { messageOf } from '../../base/errors.js';
import { SHARED_SERVICE_ID, USER_SERVICE_IDS_TEXT } from '../../base/service-table.js';
import { DEFINITION } from '../../client/protocol/sessions.js';
import { fingerprintOf } from './fingerprint.js';
import { withoutMarks } from './fresh-url.js';
import { importFresh, importOnce } from './import-module.js';
import { locatePlugin, type PluginSearchPaths } from './locate-plugin.js';
import { ModuleOrigin } from './module-origin.js';
import { runAs } from './origins.js';
import { checkManifest, type Plugin, type PluginSettings } from '../contract/plugin.js';
import { FIRST_OWN_SERVICE_ID } from '../contract/service-engine.js';
import { syntaxErrorLocation } from './syntax-error-location.js';

export interface ImportOptions extends PluginSearchPaths {
  /**
   * Reloads a plugin that changed on disk: all its own files, and those of its packages that changed. Node.js keeps the old code in
   * memory.
   */
  readonly fresh?: boolean;
  /** The keys of the plugin's `service` section. */
  readonly settings?: PluginSettings | undefined;
}

export type PluginImporter = typeof importPlugin;

/** Imports a plugin by the name given in the configuration or on the command line (see `locatePlugin`). Rejects with a PluginError. */
export async function importPlugin(named: string, options: ImportOptions): Promise<Plugin> {
  const where = locatePlugin(named, options);
  const origin = isAbsolute(where) ? new ModuleOrigin(where, await fingerprintOf(where)) : undefined;
  // Only for such a plugin, because it slows down every stack trace of the thread.
  if (origin?.hasSourceMap === true) process.setSourceMapsEnabled(true);
  const importFile = () => (options.fresh === true ? importFresh(where) : importOnce(pathToFileURL(where).href));
  let namespace: Record<string, unknown>;
  try {
    // Bundled plugins change only with a Chorale upgrade, which restarts the daemon anyway.
    namespace = await (origin === undefined ? importOnce(where) : runAs(origin, importFile));
  } catch (error) {
    throw await importError(where, error);
  }
  const manifest = defaultExport(namespace);
  if (manifest === undefined) {
    const names = Object.keys(namespace).join(', ') || 'nothing';
    throw new PluginError(
      'PLUGIN_NOT_A_PLUGIN',
      `${where} exports ${names}, but no default. Export definePlugin({ name, version, sdk, service, create }) as the default.`,
    );
  }
  checkManifest(manifest, where);
  const hasNoId = manifest.service.id === SHARED_SERVICE_ID && DEFINITION in manifest;
  if (manifest.service.id < FIRST_OWN_SERVICE_ID && !hasNoId) {
    throw new PluginError(
      'PLUGIN_ID_OUT_OF_RANGE',
      `${where}: service.id is ${manifest.service.id}; 0 to ${FIRST_OWN_SERVICE_ID - 1} are Corosync's. Give one from ` +
        `${USER_SERVICE_IDS_TEXT} that no other service of the cluster has.`,
    );
  }
  origin?.exports(manifest);
  return manifest;
}

export function defaultExport(namespace: Record<string, unknown>): unknown {
  const found = namespace['default'];
  // A CommonJS file's default export is its module.exports, which may hold the plugin as its own `default`.
  return (found as { default?: unknown } | undefined | null)?.default ?? found;
}

export async function importError(where: string, error: unknown): Promise<PluginError> {
  const code = (error as NodeJS.ErrnoException | null)?.code;
  if (!isAbsolute(where) && code === 'ERR_PACKAGE_PATH_NOT_EXPORTED') {
    return new PluginError('PLUGIN_NOT_FOUND', `Chorale has no service "${where}". Correct its name.`, {
      cause: error,
    });
  }
  const advice =
    code === 'ERR_UNKNOWN_FILE_EXTENSION'
      ? 'Build it to JavaScript and name the .js file (or start the daemon with a loader: node --import tsx).'
      : 'Correct the plugin, or remove it from the configuration.';
  const place = error instanceof SyntaxError ? await syntaxErrorLocation(where, error) : undefined;
  const why = `${withoutMarks(messageOf(error))}${place === undefined ? '' : ` (${place})`}`;
  return new PluginError('PLUGIN_IMPORT_FAILED', `plugin ${where} cannot be imported: ${why}. ${advice}`, {
    cause: error,
  });
}
