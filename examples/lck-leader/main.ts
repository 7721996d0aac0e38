import { B_01_01, DispatchFlags, SA_TIME_END, SA_TIME_ONE_SECOND, SaError } from 'chorale/sdk';
import { LckLibrary, LockFlags, LockMode, LockStatus, ResourceOpenFlags } from 'chorale/lck';
import type { LckCallbacks, LckResource } from 'chorale/lck';
import { flushAndExit } from 'chorale/sdk/library';
import { Command } from 'commander';

const program = new Command('leader')
  .description('Elect one leader in the cluster, and another one when it exits.')
  .option('--instance <name>', 'the daemon to talk to, if there are several on this host');

async function openLeader(callbacks: Partial<LckCallbacks> = {}): Promise<LckResource> {
  const lck = await new LckLibrary(program.opts<{ instance?: string }>()).initialize(callbacks, B_01_01, {
    dispatch: 'automatic',
  });
  return lck.resourceOpen('leader', ResourceOpenFlags.RESOURCE_CREATE, 30n * SA_TIME_ONE_SECOND);
}

/** Requests the lock, and queues for it if it is held. */
async function campaign(leader: LckResource, name: string): Promise<void> {
  const { lockStatus } = await leader.lock(LockMode.EX, LockFlags.NO_QUEUE, 0n, SA_TIME_END);
  if (lockStatus !== LockStatus.GRANTED) {
    console.log(`${name} waits`);
    const { lockStatus } = await leader.lock(LockMode.EX, 0, 0n, SA_TIME_END);
    // A call that waits can resolve without the lock too, for example with DEADLOCK.
    if (lockStatus !== LockStatus.GRANTED) throw new Error(`the lock was refused with status ${lockStatus}`);
  }
  console.log(`${name} leads`);
}

program
  .command('lead <name>')
  .description('lead as soon as nobody else does, until Ctrl-C')
  .action(async (name: string) => {
    const leader = await openLeader({
      // The handle is lost, or partitions have merged and the other side has a leader too.
      lockStripped: () => {
        console.log(`${name} leads no more`);
        if (leader.isOpen) campaign(leader, name).catch(failed);
      },
    });
    await campaign(leader, name);
    // Rejects with ERR_LIBRARY when the daemon exits. The lock is lost then, so this program must stop leading.
    await leader.library.dispatch(DispatchFlags.BLOCKING);
  });

program
  .command('status')
  .description('print whether there is a leader')
  .action(async () => {
    const leader = await openLeader();
    // A shared lock is granted only while nobody holds the exclusive one.
    const { lockStatus } = await leader.lock(LockMode.PR, LockFlags.NO_QUEUE, 0n, SA_TIME_END);
    console.log(lockStatus === LockStatus.GRANTED ? 'nobody leads' : 'somebody leads');
    await leader.library.finalize();
  });

function failed(thrown: unknown): void {
  console.error(thrown instanceof SaError ? thrown.message : thrown);
  void flushAndExit(1);
}

program.parseAsync().catch(failed);
