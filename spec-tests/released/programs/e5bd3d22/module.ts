import assert from 'node:assert/strict';
import { ContainerModule, capability, definePlugin, defineService, inject, injectable, tokens } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';

@injectable()
class Sequence {
  last = 0;
}

// A class without a scope has an instance for each of its users.
@injectable()
class Numbers {
  constructor(
    @inject(Sequence) readonly orders: Sequence,
    @inject(Sequence) readonly invoices: Sequence,
  ) {}
}

const NUMBERS = capability<Numbers>('numbers');
const seen: number[][] = [];
const provider = defineService({ name: 'provider', id: 51 });
const { create, ...manifest } = provider;
const module = new ContainerModule(({ bind }) => {
  bind(Sequence).toSelf();
  bind(NUMBERS).to(Numbers);
  bind(tokens.ServiceEngine).toDynamicValue((context) => create!(context.get(tokens.Context)));
});

// All plugins of a node get the same instance of a capability.
const users = [52, 53].map((id) => {
  const user = defineService({ name: `user${id}`, id });
  return definePlugin({
    ...user,
    requires: ['numbers'],
    create(context) {
      const { orders, invoices } = context.capability<Numbers>('numbers');
      seen.push([++orders.last, invoices.last]);
      return user.create!(context);
    },
  });
});

const plugins = [definePlugin({ ...manifest, provides: ['numbers'], module }), ...users];
const cluster = new SimulatedCluster({ nodes: [1], plugins: () => plugins, checkServices: false });
cluster.start();
await cluster.formed(1);
assert.deepEqual(seen, [
  [1, 0],
  [2, 0],
]);
cluster.close();
