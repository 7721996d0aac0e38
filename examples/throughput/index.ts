import { definePlugin, requestMessage, responseBody } from 'chorale/sdk';
import type { ServiceConnection } from 'chorale/sdk';
import { MAX_MS, ThroughputEngine, type Result } from './engine.js';

/** Saturates the ring for `warmUpMs + ms`, and returns the messages that a node delivers each second after the warm-up. */
export async function measure(connection: ServiceConnection, warmUpMs: number, ms: number): Promise<number> {
  if (!(warmUpMs >= 0 && ms >= 1 && warmUpMs + ms <= MAX_MS))
    throw new RangeError(`Give a warm-up and a duration of at most ${MAX_MS / 1000} s together.`);
  const request = requestMessage(0, new Uint8Array(Uint32Array.of(warmUpMs + ms, warmUpMs).buffer));
  const body = responseBody(await connection.request(request), 'measure');
  const result = JSON.parse(new TextDecoder().decode(body)) as Result;
  if ('error' in result) throw new Error(`The measurement has failed: ${result.error}.`);
  return result.messagesPerSecond;
}

export default definePlugin({
  name: 'throughput',
  version: '1.0.0',
  sdk: 1,
  service: { id: 59, name: 'throughput' },
  create: (context) => new ThroughputEngine(context),
});
