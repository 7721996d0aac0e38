import { expect } from 'chai';
import { connect, type Cluster, type Job } from '../../../../core/features/coordination/client/index.js';
import { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';

describe('the attempts of a job', () => {
  let cluster: SimulatedCluster;
  let client: Cluster;
  beforeEach(async () => {
    cluster = new SimulatedCluster({ nodes: [1] });
    cluster.start();
    await cluster.formed(1);
    client = await cluster.settled(connect(cluster.program(1)));
  });
  afterEach(() => cluster.close());

  function warnings(): string[] {
    const { plugin, engine } = cluster.node(1).host.service('coordination')!;
    return (plugin.monitoring!.status!(engine).conditions ?? []).map(({ code }) => code);
  }

  function work(handle: (job: Job) => Promise<void>): void {
    void (async () => {
      for await (const job of client.queue('q').take()) await handle(job);
    })();
  }

  async function killWorkers(count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      const program = cluster.program(1);
      await cluster.settled(connect(program).then((worker) => worker.queue('q').take().next()));
      program.kill();
      await cluster.run(100);
    }
  }

  const failedJobs = async (): Promise<number> => (await cluster.settled(client.queue('q').stats())).failed;

  it('go on through an outage of ten minutes, at most a minute apart, with a warning after five minutes', async () => {
    const times: number[] = [];
    let isDown = true;
    await cluster.settled(client.queue('q').add('mail'));
    work((job) => (times.push(cluster.now), isDown ? job.fail('no mail server') : job.done()));
    await cluster.run(290_000);
    expect(warnings()).to.deep.equal([]);
    await cluster.run(310_000);
    expect(warnings()).to.deep.equal(['jobs-delayed']);
    isDown = false;
    await cluster.run(61_000);
    expect(Math.max(...times.slice(1).map((time, i) => time - times[i]!))).to.be.within(60_000, 60_500);
    expect(await cluster.settled(client.queue('q').stats())).to.include({ ready: 0, delayed: 0, failed: 0 });
    expect(warnings()).to.deep.equal([]);
  });

  it('end at a given limit, and the status warns until the job is dropped', async () => {
    await cluster.settled(client.queue('q').add('mail', { maxAttempts: 2 }));
    work((job) => job.fail());
    await cluster.run(2000);
    expect(warnings()).to.deep.equal(['jobs-failed']);
    await cluster.settled(client.queue('q').drop('all'));
    expect(warnings()).to.deep.equal([]);
  });

  it('end when five workers in a row have died, and begin again with retry', async () => {
    const queue = client.queue('q', { backoffMs: 0 });
    await cluster.settled(queue.add('poison'));
    await killWorkers(4);
    await cluster.settled(((await cluster.settled(queue.take().next())).value as Job).fail());
    for (let round = 0; round < 2; round++) {
      await killWorkers(4);
      expect(await failedJobs()).to.equal(0);
      await killWorkers(1);
      expect(await cluster.settled(queue.retry('all'))).to.equal(1);
    }
  });

  it('do not end with their workers if they are given as Infinity', async () => {
    await cluster.settled(client.queue('q').add('poison', { backoffMs: 0, maxAttempts: Infinity }));
    await killWorkers(7);
    expect(await failedJobs()).to.equal(0);
  });

  it('raise a warning if no worker begins them, but not for a delay or a long first attempt', async () => {
    await cluster.settled(client.queue('q').add('long'));
    await cluster.settled(client.queue('q').take().next());
    await cluster.settled(client.queue('other').add('later', { delayMs: 400_000 }));
    await cluster.run(690_000);
    expect(warnings()).to.deep.equal([]);
    await cluster.run(20_000);
    expect(warnings()).to.deep.equal(['jobs-delayed']);
  });
});
