/** The introductions and examples of the API reference. The examples are the manual's, so that each exists and is tested once. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CHECKOUT, IMPORT_PATHS } from './import-paths.js';

/** By page: the main calls, each after its import path. The example is the page's first whole program that uses the call. */
const MAIN_CALLS: Readonly<Record<string, readonly string[]>> = {
  'programming/map': ['chorale connect', 'chorale Cluster.map'],
  'programming/locks': ['chorale Cluster.withLock'],
  'programming/queues': ['chorale Cluster.queue'],
  'programming/connection': ['chorale Cluster.topic'],
  'programming/embedded': ['chorale startNode'],
  'programming/services': ['chorale/sdk defineService', 'chorale Cluster.service'],
  'programming/effects': ['chorale/sdk defineEffect'],
  'programming/plugin-configuration': ['chorale/sdk/engine parseConfig', 'chorale/sdk/cli ConfigText'],
  'programming/testing-services': ['chorale/testing runWithFaults'],
  'programming/replicated-engine': [
    'chorale/sdk definePlugin',
    'chorale/sdk ReplicatedEngine',
    'chorale/testing SimulatedCluster',
  ],
  'programming/durable-engine': ['chorale/sdk DurableEngine'],
  'programming/session-engine': ['chorale/sdk/sessions SessionEngine'],
  'programming/clients': [
    ...['Cpg', 'Quorum', 'Votequorum', 'Cfg', 'Cmap', 'Evs', 'Confdb'].map(
      (one) => `chorale/${one.toLowerCase()} open${one}`,
    ),
    'chorale/sam register',
  ],
  'programming/direct': ['chorale/direct openDirect'],
  'programming/clm': ['chorale/clm ClmLibrary'],
  'programming/ckpt': ['chorale/ckpt CkptLibrary'],
  'programming/evt': ['chorale/evt EvtLibrary'],
  'programming/lck': ['chorale/lck LckLibrary'],
  'programming/msg': ['chorale/msg MsgLibrary'],
  'programming/tmr': ['chorale/tmr TmrLibrary'],
  'programming/amf': ['chorale/amf runComponent'],
  'operating/fencing': ['chorale/fence openFence'],
  'operating/resource-manager': ['chorale/rgmanager openResourceManager'],
  'operating/several-rings': ['chorale/rings openRings'],
  'operating/satellites': ['chorale/satellites openSatellites'],
  'programming/flight-recorder': ['chorale/log openFlightRecorder'],
  'programming/ipc': ['chorale/ipc listenIpc', 'chorale/ipc connectIpc'],
  'operating/logs': ['chorale/log readLog'],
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
