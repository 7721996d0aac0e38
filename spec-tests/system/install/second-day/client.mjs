// `write NAME` keeps adding map keys and checkpoint sections, and prints each acknowledged one. `map` and `ckpt` list them.
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'chorale';
import { CkptLibrary, CreationFlags, OpenFlags, SectionsChosen } from 'chorale/ckpt';
import { B_01_01 } from 'chorale/sdk';

const SECOND = 1_000_000_000n;
const ATTRIBUTES = {
  creationFlags: CreationFlags.WR_ALL_REPLICAS,
  checkpointSize: 1_000_000,
  retentionDuration: 3600n * SECOND,
  maxSections: 100_000,
  maxSectionSize: 10,
  maxSectionIdSize: 32,
};
const [task, name] = process.argv.slice(2);

async function withCheckpoint(use) {
  const ckpt = await new CkptLibrary().initialize({}, B_01_01);
  try {
    const flags = OpenFlags.CREATE | OpenFlags.READ | OpenFlags.WRITE;
    await use(await ckpt.checkpointOpen('orders', ATTRIBUTES, flags, 60n * SECOND));
  } finally {
    await ckpt.finalize().catch(() => {});
  }
}

let count = 0;
async function keepAdding(service, add) {
  for (;;) {
    const id = `order-${name}-${count++}`;
    await add(id);
    console.log(service, id);
    await sleep(500);
  }
}

async function repeat(service, work) {
  for (;;) {
    await work().catch((error) => console.log('error', service, error.message));
    await sleep(500);
  }
}

if (task === 'write') {
  const { map } = await connect({ timeoutMs: Infinity });
  // A write that took effect twice would fail its condition.
  void repeat('map', () => keepAdding('map', (key) => map.set(key, 1, { ifRevision: 0 })));
  void repeat('ckpt', () =>
    withCheckpoint((orders) =>
      keepAdding('ckpt', (sectionId) => orders.sectionCreate({ sectionId }, Uint8Array.of(1))),
    ),
  );
} else if (task === 'map') {
  const { map } = await connect({ timeoutMs: 60_000 });
  for (const { key } of await map.list('order-')) console.log(key);
} else {
  await withCheckpoint(async (orders) => {
    for await (const { sectionId } of await orders.sectionIterationInitialize(SectionsChosen.ANY))
      console.log(new TextDecoder().decode(sectionId));
  });
}
