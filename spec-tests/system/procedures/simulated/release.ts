import { existsSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import type { Plugin } from '../../../../core/host/contract/plugin.js';
import type * as configText from '../../../../core/daemon/config/config-text.js';
import type * as entries from '../../../../core/daemon/config/entries.js';
import type * as loader from '../../../../core/daemon/config/load.js';
import type * as reload from '../../../../core/daemon/config/reload.js';
import type * as define from '../../../../core/features/coordination/defined/define.js';
import type * as coordination from '../../../../core/features/coordination/engine/index.js';
import type * as edits from '../../../../core/features/management/daemon/edits.js';
import type * as management from '../../../../core/features/management/engine/index.js';
import type * as views from '../../../../core/daemon/monitoring/overview/plugin-views.js';
import { packageVersion } from '../../../../core/platform/version.js';
import type * as cfg from '../../../../core/services/cfg/index.js';
import type * as cmap from '../../../../core/services/cmap/index.js';
import type * as maintenance from '../../../../core/services/maintenance/index.js';
import type * as quorum from '../../../../core/services/quorum/index.js';
import type * as tuning from '../../../../core/services/tuning/index.js';
import type * as votequorum from '../../../../core/services/votequorum/index.js';
import type * as simNode from '../../../../core/sdk/testing/sim-node.js';
import { RELEASES } from '../../released/releases.js';

type Modules = typeof configText &
  typeof entries &
  typeof loader &
  typeof reload &
  typeof define &
  typeof coordination &
  typeof edits &
  typeof management &
  typeof views &
  typeof cfg &
  typeof cmap &
  typeof maintenance &
  typeof quorum &
  typeof tuning &
  typeof votequorum &
  typeof simNode;

const MODULES = [
  ...[
    'daemon/config/config-text',
    'daemon/config/entries',
    'daemon/config/load',
    'daemon/config/reload',
    'sdk/testing/sim-node',
  ],
  ...[
    'features/coordination/defined/define',
    'features/coordination/engine/index',
    'features/management/daemon/edits',
    'features/management/engine/index',
  ],
  'daemon/monitoring/overview/plugin-views',
  ...['cfg', 'cmap', 'maintenance', 'quorum', 'tuning', 'votequorum'].map((service) => `services/${service}/index`),
];
const PLUGINS = ['amf', 'ckpt', 'cman', 'fence', 'msg'] as const;

/** The code that a simulated host runs, from Totem to the plugins. */
export type Release = Modules &
  Readonly<Record<(typeof PLUGINS)[number], Plugin>> & {
    readonly version: string;
  };

/** The path of one of those modules up to release 0.7.0. */
const earlierPath = (path: string): string => path.replace(/^(daemon|features)\//, '').replace('sdk/testing/', 'sim/');

async function importRelease(root: URL, version: string): Promise<Release> {
  const load = (path: string): Promise<{ default?: Plugin }> => import(new URL(`${path}.js`, root).href);
  const paths = existsSync(new URL('core/features', root)) ? MODULES : MODULES.map(earlierPath);
  const modules = paths.map((path) => load(`core/${path}`));
  const plugins = PLUGINS.map(async (name) => ({ [name]: (await load(`plugins/${name}/index`)).default }));
  return Object.assign({ version }, ...(await Promise.all([...modules, ...plugins]))) as Release;
}

export const TODAY = await importRelease(new URL('../../../../', import.meta.url), packageVersion());

/** Only its network, clock and disk are today's. */
export async function builtRelease(commit: string): Promise<Release> {
  const { releasedDaemon } = await import('../../released/builds.js');
  const { version } = RELEASES.find((each) => each.commit === commit)!;
  return importRelease(new URL('../../', pathToFileURL(releasedDaemon(commit))), version);
}
