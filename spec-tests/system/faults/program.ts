/**
 * A client program of the fault runs: `program ARGUMENTS` (JSON) uses the services of a node's daemon without end, and records what it
 * did and saw (history.ts), a JSON line each. It reconnects whenever the daemon restarts. A number on its standard input is how many
 * keys it may add to the cluster map; after `quiet` it requests nothing new and only reads.
 */
import { createInterface } from 'node:readline';
import { setTimeout } from 'node:timers/promises';
import { daemonBindings } from 'chorale/sdk/library';
import { flushAndExit } from '../../../core/platform/process-end.js';
import { Random } from '../../../core/sdk/testing/random.js';
import { isOnSatellite } from './history.js';
import { useGroup } from './use-group.js';
import { useLock } from './use-lock.js';
import { useMap } from './use-map.js';
import { useQueueToRead, useQueueToSend } from './use-queue.js';
import { useRegisters } from './use-registers.js';
import { Quorum } from './quorum.js';
import { now, write, type ProgramArguments, type User } from './writing.js';

/** Between two tries to reach a daemon that is not there. */
const RETRY_MS = 200;
/** How a program learns that its service is gone, or not there yet. */
const GONE = [
  'CS_ERR_LIBRARY',
  'CS_ERR_TRY_AGAIN',
  'CS_ERR_TIMEOUT',
  'CS_ERR_BAD_HANDLE',
  'CS_ERR_NOT_SUPPORTED',
].flatMap((name) => [name, name.replace('CS_', 'SA_AIS_')]);

const options = JSON.parse(process.argv[2]!) as ProgramArguments;
const quorum = new Quorum(options.path);
const user: User = {
  ...options,
  bindings: daemonBindings({ path: options.path }),
  random: new Random(options.number),
  quorum,
  quiet: false,
  keysLeft: 0,
};

async function forever(use: (user: User) => Promise<void>): Promise<never> {
  for (;;) {
    await use(user).catch((thrown: Error & { spec?: string }) => {
      if (!GONE.includes(thrown.spec ?? '')) write({ is: 'odd', at: now(), what: `${use.name}: ${thrown.message}` });
    });
    await setTimeout(RETRY_MS);
  }
}

const onRing = isOnSatellite(user) ? [] : [useLock, useRegisters, useQueueToSend, useQueueToRead, useMap];
for (const use of [(): Promise<void> => quorum.follow(), useGroup, ...onRing]) void forever(use);

for await (const line of createInterface({ input: process.stdin })) {
  if (line === 'quiet') user.quiet = true;
  else user.keysLeft = Number(line);
}
await flushAndExit(0);
