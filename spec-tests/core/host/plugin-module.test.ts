import { expect } from 'chai';
import { capability, defineModule, definePlugin, inject, injectable, preDestroy, tokens } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';

describe("@preDestroy in a plugin's module", () => {
  let destroyed: string[];
  let lines: string[];
  let fault: 'create' | 'throw' | 'reject' | undefined;
  let cluster: SimulatedCluster;
  const host = () => cluster.node(1).host;

  @injectable()
  class Pool {
    @preDestroy() close(): void {
      destroyed.push('pool');
    }
  }

  function pluginOf(id: number, name: 'owner' | 'user') {
    @injectable()
    class Engine {
      readonly id = id;
      readonly name = name;
      readonly priority = 10;
      readonly version = 0;
      readonly messages = [];
      readonly requests = [];

      constructor(@inject(capability('pool')) readonly pool: Pool) {
        if (fault === 'create') throw new Error('on purpose');
      }

      @preDestroy() close(): Promise<void> | undefined {
        destroyed.push(name);
        if (fault === 'throw') throw new Error('on purpose');
        return fault === 'reject' ? Promise.reject(new Error('on purpose')) : undefined;
      }
    }
    const module = defineModule(({ bind }) => {
      if (name === 'owner') bind(capability('pool')).to(Pool);
      bind(tokens.ServiceEngine).to(Engine);
    });
    const role = name === 'owner' ? { provides: ['pool'] } : { requires: ['pool'] };
    return definePlugin({ name, version: '1.0.0', sdk: 1, service: { id, name }, module, ...role });
  }

  beforeEach(async () => {
    [destroyed, lines, fault] = [[], [], undefined];
    const plugins = () => [pluginOf(60, 'owner'), pluginOf(61, 'user')];
    cluster = new SimulatedCluster({ nodes: [1], plugins, log: (line) => lines.push(line) });
    cluster.start();
    await cluster.formed(1);
  });
  afterEach(() => cluster.close());

  it('runs once for each object, users first, at a restart and when the node leaves', async () => {
    host().restart('owner');
    expect(destroyed.splice(0)).to.deep.equal(['user', 'owner', 'pool']);
    await cluster.formed(1);
    await cluster.leave(1);
    expect(destroyed).to.deep.equal(['user', 'owner', 'pool']);
  });

  it("spares another plugin's capability, and runs after a failed creation", () => {
    host().unload('user');
    expect(destroyed).to.deep.equal(['user']);
    host().unload('owner');
    [destroyed, fault] = [[], 'create'];
    expect(() => host().load([{ plugin: pluginOf(60, 'owner') }])).to.throw('on purpose');
    expect(destroyed).to.deep.equal(['pool']);
  });

  for (const kind of ['throw', 'reject'] as const) {
    it(`goes on after hooks that ${kind}, and logs them`, async () => {
      fault = kind;
      host().restart('owner');
      await cluster.run(0);
      expect(destroyed).to.deep.equal(['user', 'owner', 'pool']);
      expect(lines.join('\n')).to.include('plugin owner has failed in @preDestroy: on purpose');
    });
  }
});
