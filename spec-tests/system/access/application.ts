// An application that runs the functions on its standard input, one to a line, and prints their outcomes.
import { createInterface } from 'node:readline';
import type * as Chorale from 'chorale';
import type * as Cfg from 'chorale/cfg';
import type * as Cmap from 'chorale/cmap';
import type * as Cpg from 'chorale/cpg';
import type * as Votequorum from 'chorale/votequorum';
import type { counter } from '../../core/features/coordination/defined/counter.js';

export interface Application {
  /** Connects at its first use. */
  cluster(): Promise<Chorale.Cluster>;
  cpg(): Promise<Cpg.CpgClient>;
  cmap(): Promise<Cmap.CmapClient>;
  cfg(): ReturnType<typeof Cfg.openCfg>;
  votequorum(): ReturnType<typeof Votequorum.openVotequorum>;
  readonly counter: ReturnType<typeof counter>;
  /** `done`, or the name of the error. */
  outcome(call: () => unknown): Promise<string>;
  /** Outlasts a function. */
  readonly kept: { lock?: Chorale.Lock; watch?: AsyncIterator<unknown> };
}

const { library, stream, ...where } = JSON.parse(process.argv[2]!) as {
  library: string;
  instance?: string;
  stream?: string;
};
const load = <T>(name: string): Promise<T> => import(`${library}/dist/core/${name}/index.js`) as Promise<T>;
const codeOf = ({ code, spec }: { code: unknown; spec?: string }): string => spec ?? String(code);
let cluster: Promise<Chorale.Cluster> | undefined;

const application: Application = {
  cluster: async () =>
    (cluster ??= (await load<typeof Chorale>('features/coordination/client')).connect(stream ? { stream } : where)),
  cpg: async () => (await load<typeof Cpg>('services/cpg/client')).openCpg(where),
  cmap: async () => (await load<typeof Cmap>('services/cmap/client')).openCmap(where),
  cfg: async () => (await load<typeof Cfg>('services/cfg/client')).openCfg(where),
  votequorum: async () => (await load<typeof Votequorum>('services/votequorum/client')).openVotequorum(where),
  counter: (await import('../../core/features/coordination/defined/counter.js')).counter(1),
  outcome: (call) =>
    Promise.resolve()
      .then(call)
      .then(() => 'done', codeOf),
  kept: {},
};

for await (const line of createInterface({ input: process.stdin })) {
  const [source, argument] = JSON.parse(line) as [string, unknown];
  // The compiler of the tests wraps named functions in calls of `__name`.
  const run = new Function('__name', `return ${source}`)((named: unknown) => named);
  const result: unknown = await run(application, argument).catch((error: Error) => `failed: ${error.stack}`);
  console.log(JSON.stringify(result ?? null));
}
