import { pathToFileURL } from 'node:url';
import type { Plugin } from '../../../core/host/plugin.js';

type Modules = typeof import('../../../core/config/config-text.js') &
  typeof import('../../../core/config/entries.js') &
  typeof import('../../../core/config/load.js') &
  typeof import('../../../core/config/reload.js') &
  typeof import('../../../core/coordination/defined/define.js') &
  typeof import('../../../core/coordination/engine/index.js') &
  typeof import('../../../core/management/daemon/edits.js') &
  typeof import('../../../core/management/engine/index.js') &
  typeof import('../../../core/services/cfg/index.js') &
  typeof import('../../../core/services/cmap/index.js') &
  typeof import('../../../core/services/quorum/index.js') &
  typeof import('../../../core/services/tuning/index.js') &
  typeof import('../../../core/services/votequorum/index.js') &
  typeof import('../../../core/sim/sim-node.js');

const MODULES = [
  ...['config/config-text', 'config/entries', 'config/load', 'config/reload', 'sim/sim-node'],
  ...['coordination/defined/define', 'coordination/engine/index', 'management/daemon/edits', 'management/engine/index'],
  ...['cfg', 'cmap', 'quorum', 'tuning', 'votequorum'].map((service) => `services/${service}/index`),
];
const PLUGINS = ['amf', 'ckpt', 'cman', 'fence', 'msg'] as const;

/** The code that a simulated host runs, from Totem to the plugins. */
export type Release = Modules & Readonly<Record<(typeof PLUGINS)[number], Plugin>>;

async function importRelease(root: URL): Promise<Release> {
  const load = (path: string): Promise<{ default?: Plugin }> => import(new URL(`${path}.js`, root).href);
  const modules = MODULES.map((path) => load(`core/${path}`));
  const plugins = PLUGINS.map(async (name) => ({ [name]: (await load(`plugins/${name}/index`)).default }));
  return Object.assign({}, ...(await Promise.all([...modules, ...plugins]))) as Release;
}

export const TODAY = await importRelease(new URL('../../../', import.meta.url));

let released: Promise<Release> | undefined;

/** The built release 0.4.0. Only its network, clock and disk are today's. */
export function release040(): Promise<Release> {
  return (released ??= import('../../long/releases.js').then(({ releasedDaemon }) =>
    importRelease(new URL('../../', pathToFileURL(releasedDaemon('2106772f')))),
  ));
}
