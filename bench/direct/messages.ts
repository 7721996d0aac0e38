/**
 * The TypeScript equivalent of messages.c: `answer`, or `ask NODE SIZE COUNT`, which prints one line per round trip and then the CPU
 * time, in nanoseconds.
 */
import { openDirect } from '../../core/services/direct/client/index.js';

const [what, ...words] = process.argv.slice(2);
const direct = await openDirect('bench-ts');

function answer(): void {
  direct.listen((event) => {
    if (event.kind === 'message') void direct.send(event.nodeId, event.data);
  });
  console.log('ready');
}

async function ask(node: number, size: number, count: number): Promise<void> {
  const took: bigint[] = [];
  const data = new Uint8Array(size);
  let began: bigint;
  const before = process.cpuUsage();
  const next = (): void => {
    began = process.hrtime.bigint();
    void direct.send(node, data);
  };
  await new Promise<void>((resolve) =>
    direct.listen((event) => {
      if (event.kind === 'message') took.push(process.hrtime.bigint() - began);
      if (took.length === count) resolve();
      else if (event.nodeId === node) next();
    }),
  );
  const { user, system } = process.cpuUsage(before);
  console.log([...took, 1000 * (user + system)].join('\n'));
  direct.close();
}

if (what === 'answer') answer();
else await ask(...(words.map(Number) as [number, number, number]));
