import { once } from 'node:events';
import { connect } from 'chorale';
import { flushAndExit } from 'chorale/sdk/library';
import { Command } from 'commander';

const program = new Command('leader')
  .description('Elect one leader in the cluster, and another one when it fails.')
  .option('--instance <name>', 'the daemon to talk to, if there are several on this host');

program
  .command('lead <name>')
  .description('lead whenever nobody else does, until Ctrl-C')
  .action(async (name: string) => {
    const cluster = await connect(program.opts());
    // The next leader starts when this one's function has returned.
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => void cluster.close());
    console.log(`${name} stands`);
    await cluster.lead('leader', { value: name }, async ({ signal }) => {
      console.log(`${name} leads`);
      await once(signal, 'abort');
      console.log(`${name} leads no more`);
    });
  });

program
  .command('status')
  .description('print who leads')
  .action(async () => {
    const cluster = await connect(program.opts());
    const leader = await cluster.leader('leader');
    console.log(leader === undefined ? 'nobody leads' : `${String(leader.value)} leads on node ${leader.nodeId}`);
    await cluster.close();
  });

program.parseAsync().catch((error: Error) => {
  console.error(error.message);
  void flushAndExit(1);
});
