import { inCheckout } from '../checkout.js';
import type { Values } from '../compare/figures.js';
import { ChoraleNodes } from './chorale-nodes.js';
import { IN_FLIGHT, VALUE, rate, retried } from './measure.js';
import store from './store-service.js';
import type { Servers } from './system.js';

const ROUNDS = 7;

/** Compares a defined service with the map in alternating rounds, on nodes of their own. */
export async function measureDefined(
  servers: Servers,
  directory: string,
  { seconds, realTime }: { seconds: number; realTime: boolean },
): Promise<Values> {
  const section = `service {\n  name: ${inCheckout('dist/bench/coordination/store-service.js')}\n}\n`;
  const nodes = await ChoraleNodes.start(servers, directory, realTime, section);
  const cluster = await retried(() => nodes.connect(2));
  const service = cluster.service(store);
  const percent = async (keys: number): Promise<number> => {
    let count = 0;
    const set = () => cluster.map.set(`k${count++ % keys}`, VALUE);
    const put = () => service.put(`k${count++ % keys}`, VALUE);
    for (const call of [set, put]) {
      for (count = 0; count < keys;) await Promise.all(Array.from({ length: 1000 }, call as () => unknown));
      await rate(call, IN_FLIGHT, seconds / 2);
    }
    const ratios = [];
    while (ratios.length < ROUNDS)
      ratios.push((await rate(put, IN_FLIGHT, seconds / 4)) / (await rate(set, IN_FLIGHT, seconds / 4)));
    return 100 * ratios.sort((a, b) => a - b)[ROUNDS >> 1]!;
  };
  return { smallServicePercent: await percent(100), largeServicePercent: await percent(100_000) };
}
