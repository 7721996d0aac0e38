import { pathToFileURL } from 'node:url';
import type { Clock, Plugin } from 'chorale/sdk';
import type * as Read from '../../../../plugins/rgmanager/configuration/read.js';
import type * as Source from '../../../../plugins/rgmanager/configuration/source.js';
import type * as Engine from '../../../../plugins/rgmanager/engine.js';
import type * as Runner from '../../../../plugins/rgmanager/node/runner.js';
import type { ResourceAgents } from '../../../../plugins/rgmanager/node/types.js';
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
    fence: await pluginOf('fence'),
    amf: await pluginOf('amf'),
    rgmanager: (agentsOf) => ({
      ...rgmanager,
      create: (context) => {
        const { clock, log, turns } = context;
        return new ManagerEngine(context, {
          load: (keys, done) => done(documentOf(keys).root, readConfiguration(documentOf(keys))),
          createRunner: (events) => new LocalRunner(agentsOf(clock), clock, log, events, turns),
        });
      },
    }),
  };
}
