import { expect } from 'chai';
import { capability, definePlugin, engineModule, optional, tokens, type PluginManifest } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';

interface Directory {
  lookUp(name: string): number;
}
const DIRECTORY = capability<Directory>('directory');

const engineOf = (id: number, name: string) => ({ id, name, priority: 10, version: 0, messages: [] });
const pluginOf = (id: number, name: string, module: NonNullable<PluginManifest['module']>) =>
  definePlugin({ name, version: '1.0.0', sdk: 1, service: { id, name }, module });

describe('engineModule', () => {
  let cluster: SimulatedCluster;
  let generation: number;
  let required: Directory;
  let late: () => Directory | undefined;
  const host = () => cluster.node(1).host;

  const owner = pluginOf(
    60,
    'owner',
    engineModule({
      provides: [DIRECTORY],
      create: () => {
        const own = ++generation;
        return { ...engineOf(60, 'owner'), lookUp: () => own };
      },
    }),
  );
  const user = pluginOf(
    61,
    'user',
    engineModule({
      uses: { directory: DIRECTORY, nodeId: tokens.NodeId },
      create: (_context, { directory }) => ((required = directory), engineOf(61, 'user')),
    }),
  );
  const guest = pluginOf(
    62,
    'guest',
    engineModule({
      uses: { directory: optional(DIRECTORY) },
      create: (_context, { directory }) => ((late = directory), engineOf(62, 'guest')),
    }),
  );

  async function start(...plugins: PluginManifest[]): Promise<void> {
    generation = 0;
    cluster = new SimulatedCluster({ nodes: [1], plugins: () => plugins });
    cluster.start();
    await cluster.formed(1);
  }
  afterEach(() => cluster.close());

  it('creates a provider first, and restarts its users with it', async () => {
    await start(user, owner);
    expect([user.requires, owner.provides, required.lookUp('a')]).to.deep.equal([['directory'], ['directory'], 1]);
    host().restart('owner');
    expect(required.lookUp('a')).to.equal(2);
    expect(() => host().unload('owner')).to.throw('plugin user requires it');
  });

  it('follows an optional provider that comes, restarts and goes', async () => {
    await start(guest);
    const seen = [late()?.lookUp('a')];
    for (const change of [
      () => host().load([{ plugin: owner }]),
      () => host().restart('owner'),
      () => host().unload('owner'),
    ]) {
      change();
      seen.push(late()?.lookUp('a'));
    }
    expect(seen).to.deep.equal([undefined, 1, 2, undefined]);
  });

  it('refuses a plugin whose dependency is missing', async () => {
    await start();
    expect(() => host().load([{ plugin: user }])).to.throw('plugin user requires "directory"');
  });

  it('injects an optional capability of the node, if the node has it', async () => {
    let seen: unknown[] = [];
    const module = engineModule({
      uses: { workers: optional(tokens.Workers), power: optional(tokens.Power) },
      create: (_context, { workers, power }) => {
        seen = [typeof workers()?.run, workers() === workers(), power()];
        return engineOf(60, 'worker');
      },
    });
    await start(pluginOf(60, 'worker', module));
    expect(seen).to.deep.equal(['function', true, undefined]);
  });

  it('names the remedy for a required dependency that can only be optional', async () => {
    await start();
    const module = engineModule({ uses: { fencing: tokens.Fencing }, create: () => engineOf(60, 'strict') });
    expect(() => host().load([{ plugin: pluginOf(60, 'strict', module) }])).to.throw(
      /uses "fencing".* Declare it with optional\(\)/,
    );
  });
});

// The build checks that each of these seams fails to compile.
export const MISTAKES = [
  // @ts-expect-error The engine lacks the member that its token promises.
  engineModule({ provides: [DIRECTORY], create: () => ({ ...engineOf(60, 'owner'), find: () => 1 }) }),
  // @ts-expect-error The provider has no such member.
  engineModule({ uses: { directory: DIRECTORY }, create: (_, { directory }) => engineOf(directory.find(), 'user') }),
  // @ts-expect-error The dependency is not declared.
  engineModule({ create: (_, { directory }) => engineOf(directory, 'user') }),
  // @ts-expect-error An optional provider may be missing.
  engineModule({ uses: { of: optional(DIRECTORY) }, create: (_, { of }) => engineOf(of().lookUp('a'), 'guest') }),
];
