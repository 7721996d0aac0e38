import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'chorale';
import { flushAndExit } from 'chorale/sdk/library';
import { Command } from 'commander';

const TICKETS_PER_SECOND = 10;

new Command('tickets')
  .description('A ticket machine that never issues a number twice.')
  .option('--instance <name>', 'the daemon to talk to, if there are several on this host')
  .action(async (daemon: { instance?: string }) => {
    // Calls wait through any outage.
    const cluster = await connect({ ...daemon, timeoutMs: Infinity });
    for (;;) {
      const { value } = await cluster.map.update<number>('tickets', (last = 0) => last + 1);
      console.log(`ticket ${value}`);
      await sleep(1000 / TICKETS_PER_SECOND);
    }
  })
  .parseAsync()
  .catch((error: Error) => {
    console.error(error.message);
    void flushAndExit(1);
  });
