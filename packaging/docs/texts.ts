/** The introductions and examples of the API reference. The examples are the manual's, so that each exists and is tested once. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CHECKOUT, IMPORT_PATHS } from './import-paths.js';

/** By page: the main calls, each after its import path. The example is the page's first whole program that uses the call. */
const MAIN_CALLS: Readonly<Record<string, readonly string[]>> = {
  'reference/client/map': ['chorale connect', 'chorale Cluster.map'],
  'reference/client/locks': ['chorale Cluster.withLock'],
  'reference/client/queues': ['chorale Cluster.queue'],
  'reference/client/connection': ['chorale Cluster.topic'],
  'reference/client/embedded': ['chorale startNode'],
  'reference/services/definition': ['chorale/sdk defineService', 'chorale Cluster.service'],
  'reference/services/effects': ['chorale/sdk defineEffect'],
  'reference/plugins/integration': ['chorale/sdk/engine parseConfig', 'chorale/sdk/cli ConfigText'],
  'reference/simulator': ['chorale/testing runWithFaults'],
  'reference/plugins/replicated-engine': [
    'chorale/sdk definePlugin',
    'chorale/sdk ReplicatedEngine',
    'chorale/testing SimulatedCluster',
  ],
  'reference/plugins/durable-engine': ['chorale/sdk DurableEngine'],
  'reference/plugins/session-engine': ['chorale/sdk/sessions SessionEngine'],
  'reference/libraries/clients': [
    ...['Cpg', 'Quorum', 'Votequorum', 'Cfg', 'Cmap', 'Evs', 'Confdb'].map(
      (one) => `chorale/${one.toLowerCase()} open${one}`,
    ),
    'chorale/sam register',
  ],
  'reference/libraries/direct': ['chorale/direct openDirect'],
  'reference/ais/clm': ['chorale/clm ClmLibrary'],
  'reference/ais/ckpt': ['chorale/ckpt CkptLibrary'],
  'reference/ais/evt': ['chorale/evt EvtLibrary'],
  'reference/ais/lck': ['chorale/lck LckLibrary'],
  'reference/ais/msg': ['chorale/msg MsgLibrary'],
  'reference/ais/tmr': ['chorale/tmr TmrLibrary'],
  'reference/ais/amf': ['chorale/amf runComponent'],
  'reference/failover/fencing': ['chorale/fence openFence'],
  'reference/failover/resource-manager': ['chorale/rgmanager openResourceManager'],
  'reference/network/several-rings': ['chorale/rings openRings'],
  'reference/network/satellites': ['chorale/satellites openSatellites'],
  'reference/libraries/flight-recorder': ['chorale/log openFlightRecorder'],
  'reference/libraries/totem': ['chorale/totem openRing'],
  'reference/libraries/ipc': ['chorale/ipc listenIpc', 'chorale/ipc connectIpc'],
  'reference/node/logs': ['chorale/log readLog'],
};

/** A program, and its output if that follows at once. */
const PROGRAM = /^```(?:js|ts|typescript)\n([^]*?)^```\n(?:\n```text\n([^]*?)^```)?/gm;

export interface Example {
  readonly path: string;
  readonly call: string;
  readonly page: string;
  readonly code: string;
  readonly output: string | undefined;
}

/** Throws if a page lacks its example. */
export function readExamples(): Example[] {
  return Object.entries(MAIN_CALLS).flatMap(([name, calls]) => {
    const page = `docs/${name}.md`;
    const programs = [...readFileSync(join(CHECKOUT, page), 'utf8').matchAll(PROGRAM)];
    return calls.map((entry) => {
      const [path, call] = entry.split(' ') as [string, string];
      const use = new RegExp(`\\b${call.split('.').at(-1)}\\b`);
      const [, code, output] = programs.find(([, text]) => text!.includes(`from '${path}'`) && use.test(text!)) ?? [];
      if (code === undefined) throw new Error(`${page} has no program that uses ${call} of ${path}`);
      return { path, call, page, code, output };
    });
  });
}

/** The first comment of the path's source, which the compiler drops from the declarations if an import follows. Throws if it has none. */
export function introductionOf(path: string): string {
  const source = IMPORT_PATHS.get(path)!
    .replace(join(CHECKOUT, 'dist'), CHECKOUT)
    .replace(/\.d\.ts$/, '.ts');
  const [, text] = /\/\*\*\n([^]*?) \* @packageDocumentation/.exec(readFileSync(source, 'utf8')) ?? [];
  if (text === undefined) throw new Error(`${source} needs a first comment with @packageDocumentation`);
  return text.replace(/^ \* ?/gm, '').trim();
}
