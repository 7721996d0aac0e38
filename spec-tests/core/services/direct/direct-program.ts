/** Does what its input says through chorale/direct, and prints what happens: direct-program.c is the same in C. */
import { createInterface } from 'node:readline';
import { openDirect, type CsError } from '../../../../core/services/direct/client/index.js';
import { flushAndExit } from '../../../../core/platform/process-end.js';

const REFUSALS = new Map([
  ['CS_ERR_TOO_BIG', 'too long'],
  ['CS_ERR_NOT_EXIST', 'absent'],
]);

const direct = await openDirect(process.argv[2]!).catch((error: Error) => {
  console.log(`error ${error.message}`);
  return flushAndExit(1);
});
console.log(`open ${direct.nodeId}`);
direct.listen((event) => {
  if (event.kind !== 'message') return console.log(`${event.kind} ${event.nodeId}`);
  const sum = event.data.reduce((before, byte) => (before * 31 + byte) % 1000003, 0);
  console.log(`message ${event.nodeId} ${event.data.length} ${sum}`);
});
void direct.ended.then((reason) => reason && console.log('gone'));

for await (const line of createInterface({ input: process.stdin })) {
  if (line.startsWith('way')) {
    const node = Number(line.slice(4));
    console.log(`way ${node} ${direct.usesRdma(node) ? 'rdma' : 'udp'}`);
    continue;
  }
  const [, node, bytes, tag] = line.split(' ').map(Number) as [number, number, number, number];
  const before = new Set(direct.nodes).add(direct.nodeId);
  direct
    .send(
      node,
      Uint8Array.from({ length: bytes }, (_, i) => tag + i),
    )
    .then(
      () => console.log(`delivered ${tag}`),
      ({ spec }: CsError) => {
        const refusal =
          spec === 'CS_ERR_TIMEOUT' || (spec === 'CS_ERR_NOT_EXIST' && before.has(node)) ? undefined : spec;
        console.log(refusal === undefined ? `failed ${tag}` : `refused ${tag} ${REFUSALS.get(refusal) ?? refusal}`);
      },
    );
}
direct.close();
