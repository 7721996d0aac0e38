import { expect } from 'chai';
import { openCpg } from '../../core/client/cpg/index.js';
import { scenario } from '../coordination/scenario.js';

describe('a CPG client that closes right after its multicasts', () => {
  scenario('leaves its group after all of them, and can join it again', async ({ cluster, sleep }) => {
    const program = cluster.program(1);
    const [sender, reader] = [await openCpg(program), await openCpg(cluster.program(2))];
    for (const client of [reader, sender]) await client.join('orders');
    await sleep(100);
    const seen: string[] = [];
    reader.listen((event) => seen.push(event.kind));
    for (let i = 0; i < 200; i++) await sender.multicast(new Uint8Array(50_000));
    sender.close();
    await (await openCpg(program)).join('orders');
    await sleep(100);
    expect(seen).to.deep.equal([...Array<string>(200).fill('message'), 'membership', 'membership']);
  });
});
