import { mutationsOf, type Mutation } from '../mutation.js';

const busy = mutationsOf('busy-holder', 'core/features/coordination/client', 'programs', ['busy holder: ']);
const close = mutationsOf('close', 'core/features/coordination/client', 'programs', ['close: ']);
const poison = mutationsOf('poison-job', 'core/features/coordination/client', 'programs', ['poison job: ']);
const deadline = mutationsOf('deadline', 'core', 'programs', ['deadlines: ']);
const time = mutationsOf('service-time', 'core/replication/deadlines', 'deadlines', ['service time: no restart']);

/** Bugs that show when programs compute, close or crash, and when deadlines meet an outage or a restart. */
export const programMutations: readonly Mutation[] = [
  busy(
    'may-block-only-once',
    'a late reading of a renewal is no loss',
    'holder-lease.ts',
    'wasBlocked && ',
    'false && ',
  ),
  busy('ignores-a-silent-node', 'only a node that answers extends the grace', 'holder-lease.ts', ' && !isSilent', ''),
  close('abandons-jobs', 'jobs in progress are finished', 'shutdown.ts', "if (this.waitsFor('job')) return;", ''),
  close(
    'abandons-leaders',
    'a leader keeps its lock until it has stopped',
    'shutdown.ts',
    "if (!this.waitsFor('holder') && !this.waitsFor('scope')) ",
    '',
  ),
  poison('runs-with-others', 'a suspect runs alone', 'workers.ts', '!delivery.alone ||', 'true ||'),
  poison('is-joined-by-others', 'no job starts beside a suspect', 'isolation.ts', 'if (isAlone) this.alone = job;', ''),
  deadline(
    'runs-in-an-outage',
    'time without service does not count',
    'replication/deadlines/timekeeper.ts',
    'clock: this.serviceClock',
    'clock: context.clock',
  ),
  deadline(
    'runs-while-disks-hang',
    'a ring that commits nothing does not serve',
    'replication/deadlines/service-clock.ts',
    'applied >= Math.min(index, logged)',
    'true',
  ),
  deadline(
    'of-a-job-runs-in-an-outage',
    'a worker cannot acknowledge in an outage',
    'features/coordination/engine/queues/queue-part.ts',
    ', host.serviceClock',
    '',
  ),
  time('is-not-replayed', 'marks date the deadlines', 'durable-expiries.ts', 'origin.time = time - age;', ''),
  time('is-not-in-snapshots', 'a snapshot has the service time', 'service-time.ts', 'this.anchor = anchor;', ''),
  time('omits-outages-for-jobs', 'a delay runs while all nodes are down', 'outages.ts', 'Math.min(...lengths)', '0'),
  time('trusts-one-clock', 'two wall clocks measure an outage', 'outages.ts', 'WITNESSES = 2', 'WITNESSES = 1', [
    'service time: no deadline is early',
  ]),
];
