import { pathToFileURL } from 'node:url';
import type { Clock, Plugin } from 'chorale/sdk';
import { engineModule } from '../../../../core/host/contract/engine-module.js';
import { tokens } from '../../../../core/host/contract/tokens.js';
import type { FenceEngine } from '../../../../plugins/fence/engine.js';
import type * as Read from '../../../../plugins/rgmanager/configuration/read.js';
import type * as Source from '../../../../plugins/rgmanager/configuration/source.js';
import type * as Engine from '../../../../plugins/rgmanager/engine.js';
import type * as Runner from '../../../../plugins/rgmanager/node/runner.js';
import type { ResourceAgents } from '../../../../plugins/rgmanager/node/types.js';
import type { ManagerUses } from '../../../../plugins/rgmanager/uses.js';
import { wrapEngine } from '../../../support/wrap-engine.js';
import { releasedDaemon } from '../../../system/released/builds.js';

/** The plugins of this checkout or of a release. Both run on this checkout's core. */
export interface Software {
  readonly isReleased: boolean;
  readonly fence: Plugin;
  readonly amf: Plugin;
  rgmanager(agentsOf: (clock: Clock) => ResourceAgents): Plugin;
}

const loaded = new Map<string | undefined, Software>();

export async function softwareOf(commit?: string): Promise<Software> {
  if (!loaded.has(commit)) loaded.set(commit, await load(commit));
  return loaded.get(commit)!;
}

async function load(commit: string | undefined): Promise<Software> {
  const folder =
    commit === undefined
      ? new URL('../../../../plugins/', import.meta.url)
      : new URL('../../plugins/', pathToFileURL(releasedDaemon(commit)));
  const moduleOf = <T>(path: string) => import(new URL(`${path}.js`, folder).href) as Promise<T>;
  const pluginOf = async (name: string) => (await moduleOf<{ default: Plugin }>(`${name}/index`)).default;
  const rgmanager = await pluginOf('rgmanager');
  const { ManagerEngine } = await moduleOf<typeof Engine>('rgmanager/engine');
  const { LocalRunner } = await moduleOf<typeof Runner>('rgmanager/node/runner');
  const { readConfiguration } = await moduleOf<typeof Read>('rgmanager/configuration/read');
  const { documentOf } = await moduleOf<typeof Source>('rgmanager/configuration/source');
  return {
    isReleased: commit !== undefined,
    fence: withRole(await pluginOf('fence')),
    amf: await pluginOf('amf'),
    rgmanager: (agentsOf) =>
      wrapEngine(rgmanager, (context, _create, uses) => {
        const { clock, log, turns } = context;
        const environment: Engine.Environment = {
          load: (keys, done) => done(documentOf(keys).root, readConfiguration(documentOf(keys))),
          createRunner: (events) => new LocalRunner(agentsOf(clock), clock, log, events, turns),
        };
        // The engine of 0.7.0 ignores the last argument, and asks its context.
        return new ManagerEngine(context, environment, uses as unknown as ManagerUses);
      }),
  };
}

/** Today's host finds the fence service by its role, which the manifest of 0.7.0 does not declare. */
function withRole({ create, ...plugin }: Plugin): Plugin {
  if (create === undefined) return plugin;
  const module = engineModule({ provides: [tokens.Fencing], create: (context) => create(context) as FenceEngine });
  return { ...plugin, module };
}
