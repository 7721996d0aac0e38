import { setTimeout as sleep } from 'node:timers/promises';
import type { FenceStatus } from '../client.js';

const WAIT_MS = 10_000;
const POLL_MS = 200;

/** Waits for a device's first answers, so that the operator learns of a wrong plug now. Returns the warnings. */
export async function firstAnswerWarnings(
  device: string,
  readStatus: () => Promise<FenceStatus>,
  waitMs = WAIT_MS,
): Promise<string[]> {
  const deadline = performance.now() + waitMs;
  for (;;) {
    await sleep(POLL_MS);
    const { nodes, problems, unfenceError } = await readStatus();
    const pending = nodes.filter(({ methods }) =>
      methods.some(({ devices, evidence }) => devices.includes(device) && evidence === 'pending'),
    );
    if (performance.now() < deadline && pending.some(({ isOnRing }) => isOnRing)) continue;
    const blocked = `this node takes no work until you correct or remove its fabric device: ${unfenceError}`;
    return [
      ...(unfenceError === '' ? [] : [blocked]),
      ...problems,
      ...pending.map(
        ({ name }) => `${device} has not yet reported ${name} as on, which it must do before it can fence that node`,
      ),
    ];
  }
}
