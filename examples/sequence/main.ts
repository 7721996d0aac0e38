import { parseArgs } from 'node:util';
import { AisHandle, AisLibrary, B_01_01, daemonBindings } from 'chorale/sdk';
import { Operations, SERVICE } from './index.js';

class Sequence extends AisHandle<object> {
  next(): Promise<number> {
    return this.call(Operations.next, {});
  }

  last(): Promise<number> {
    return this.call(Operations.last, {});
  }
}

const { values } = parseArgs({ options: { instance: { type: 'string' }, last: { type: 'boolean' } } });
const library = new AisLibrary<object, Sequence>(
  { service: SERVICE.name, versions: [B_01_01], create: (session) => new Sequence(session) },
  daemonBindings(values.instance === undefined ? {} : { instance: values.instance }),
);
const sequence = await library.initialize({}, B_01_01);
try {
  console.log(await (values.last ? sequence.last() : sequence.next()));
} finally {
  await sequence.finalize();
}
