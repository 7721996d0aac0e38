import { concat } from '../../../../base/bytes.js';
import { messageOf } from '../../../../base/errors.js';
import { PluginError } from '../../../../host/contract/errors.js';
import type { Plugin } from '../../../../host/contract/plugin.js';
import { importPlugin } from '../../../../host/loading/import-plugin.js';
import { DEFINITION } from '../../../../client/protocol/sessions.js';
import { withBundleFile } from '../../../../platform/bundle-file.js';

const NO_SERVICE = 'its default export is not the unchanged result of defineService or definePlugin';

/** The deployed plugins that this daemon has imported. Node.js never frees a module, so each bundle is imported only once. */
export class PluginBundles {
  /** By the hash of the bundle. */
  private readonly imported = new Map<string, Plugin>();

  /** @param directory takes the bundle's file during the import */
  constructor(private readonly directory: string) {}

  async import(hash: string, chunks: readonly Uint8Array[]): Promise<Plugin> {
    const load = async (file: string): Promise<Plugin> => {
      const plugin = await importPlugin(file, { directory: this.directory }).catch((error: unknown) => {
        const isOther = error instanceof PluginError && error.code === 'PLUGIN_NOT_A_PLUGIN';
        throw new Error(
          isOther ? NO_SERVICE : messageOf(error).replace(`${file}: `, '').replaceAll(file, 'in the bundle'),
          { cause: error },
        );
      });
      if (DEFINITION in plugin) throw new Error(NO_SERVICE);
      return plugin;
    };
    if (!this.imported.has(hash)) this.imported.set(hash, await withBundleFile(concat(chunks), this.directory, load));
    return this.get(hash);
  }

  get(hash: string): Plugin {
    return this.imported.get(hash)!;
  }
}
