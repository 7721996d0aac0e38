// `scenarios.cjs ADDON NAME` raises this process like a daemon, runs one scenario, and prints its result as JSON.
const { execFileSync, spawn } = require('node:child_process');
const { pbkdf2 } = require('node:crypto');
const { once } = require('node:events');
const { existsSync, readFileSync, readdirSync, readlinkSync } = require('node:fs');
const { setTimeout: delay } = require('node:timers/promises');
const { promisify } = require('node:util');
const { Worker, isMainThread, parentPort, workerData } = require('node:worker_threads');

const [addon, name] = process.argv.slice(2);
const native = require(addon);
const RING = 10;
const SCHED_IDLE = 5;

const threads = () => readdirSync('/proc/self/task');
const read = (thread, file) => readFileSync(`/proc/self/task/${thread}/${file}`, 'utf8');
const priorityOf = (thread) => Number(read(thread, 'stat').split(') ')[1].split(' ')[37]);
const niceOf = (stat) => Number(stat.split(') ')[1].split(' ')[16]);
const policyOf = (thread) => Number(read(thread, 'stat').split(') ')[1].split(' ')[38]);
const ownThread = () => readlinkSync('/proc/thread-self').split('/').at(-1);
const raised = () => threads().filter((thread) => priorityOf(thread) > 0);

async function until(condition, intervalMs = 20) {
  do await delay(intervalMs);
  while (!condition());
}

const startWorker = (role, cell) => new Worker(__filename, { argv: [addon, role], workerData: cell });

/** Stands for a lock whose holder cannot go on at ordinary priority. Returns the priority that the holder got. */
function waitForHolder(cell) {
  Atomics.wait(cell, 0, 0);
  return cell[0];
}

/** Each of these empty modules needs one of V8's threads. */
async function compileModules() {
  for (let i = 0; i < 10; i++) await WebAssembly.compile(Buffer.from('\0asm\x01\0\0\0'));
}

const withIdlePolicy = () => threads().filter((thread) => policyOf(thread) === SCHED_IDLE);

async function compileUntilIdlePolicy() {
  while (withIdlePolicy().length === 0) await Promise.all([compileModules(), delay(20)]);
}

/**
 * Prepares a program that takes the rest of the only CPU from ordinary threads, from `start` until `stop`. The kernel limits its time,
 * because it would starve a supervising process, and then survive that process's end.
 */
async function prepareRival() {
  const rival = spawn('prlimit', ['--cpu=3', 'chrt', '--rr', '1', 'sh', '-c', 'echo; read _; while :; do :; done']);
  const ended = once(rival, 'close');
  await once(rival.stdout, 'data');
  return {
    start: () => rival.stdin.end(),
    async stop() {
      rival.kill('SIGKILL');
      await ended;
    },
  };
}

async function workAndRest() {
  for (const end = performance.now() + 2; performance.now() < end;);
  await delay(2);
}

const newCell = () => new Int32Array(new SharedArrayBuffer(4));

const roles = {
  async holder() {
    parentPort.on('message', () => undefined).postMessage(ownThread());
    let priority;
    await until(() => (priority = priorityOf(ownThread())) > 0);
    Atomics.store(workerData, 0, priority);
    Atomics.notify(workerData, 0);
  },
  leases() {
    native.guardEventLoop();
    parentPort.postMessage({ own: priorityOf(ownThread()), lent: waitForHolder(workerData) });
  },
};

const scenarios = {
  async idle() {
    // The main thread, the guard, and the job thread that was there before.
    await until(() => raised().length <= 3);
    return threads()
      .map(priorityOf)
      .filter((priority) => priority === RING).length;
  },
  async overloaded(threadsOfNode) {
    await promisify(pbkdf2)('a', 'b', 1, 8, 'sha256');
    const pool = threads().filter((thread) => !threadsOfNode.includes(thread) && read(thread, 'comm') !== 'ring-job\n');
    const isOnlyV8Raised = () =>
      threadsOfNode.every((one) => priorityOf(one) > 0) && !pool.some((one) => priorityOf(one) > 0);
    for (const end = Date.now() + 3000; !isOnlyV8Raised();) if (Date.now() > end) return threads().map(priorityOf);
    await scenarios.idle();
    return { ordinary: pool.length };
  },
  /** The loop spins until V8's threads have compiled some empty modules. Returns the CPU time of that in milliseconds. */
  async spinning() {
    const spin = () => setImmediate(spin);
    const before = process.cpuUsage();
    spin();
    await compileModules();
    const { user, system } = process.cpuUsage(before);
    return (user + system) / 1000;
  },
  /** Two more daemons spin on the same CPU meanwhile. The kernel limits their time, as it does a rival's. */
  async spinningTogether() {
    const others = [1, 2].map(() => spawn('prlimit', ['--cpu=3', process.execPath, __filename, addon, 'spinner']));
    const ended = others.map((other) => once(other, 'close'));
    await Promise.all(others.map((other) => once(other.stdout, 'data')));
    for (const other of others) other.stdin.end();
    const cpuMs = await scenarios.spinning();
    await Promise.all(ended);
    return cpuMs;
  },
  async spinner() {
    console.log();
    await once(process.stdin.resume(), 'end');
    return scenarios.spinning();
  },
  /** The loop works in short turns with rests, while V8 has work and no CPU. Returns the turns until V8 is done. */
  async flooded() {
    const rival = await prepareRival();
    // After a quiet time, a flood must last half a second before V8 is owed anything.
    for (let i = 0; i < 200; i++) await workAndRest();
    rival.start();
    await workAndRest();
    let [turns, isDone] = [0, false];
    void compileModules().then(() => (isDone = true));
    for (; !isDone; turns++) await workAndRest();
    await rival.stop();
    return turns;
  },
  /** Waits until V8's threads enter SCHED_IDLE with work, and leave it without. Returns the other threads that had it. */
  async spare(threadsOfNode) {
    await compileUntilIdlePolicy();
    const others = withIdlePolicy().filter((thread) => !threadsOfNode.includes(thread) || thread === ownThread());
    // Each collection of this loop's garbage is work for V8's threads, which must have none for a second.
    await until(() => withIdlePolicy().length === 0, 300);
    return others;
  },
  /** V8 has work as SCHED_IDLE, and then the only CPU becomes busy. Returns the milliseconds until V8 has ordinary priority again. */
  async starved() {
    const rival = await prepareRival();
    await compileUntilIdlePolicy();
    rival.start();
    await delay(2);
    const began = performance.now();
    void compileModules();
    await until(() => withIdlePolicy().length === 0);
    const waited = performance.now() - began;
    await rival.stop();
    return waited;
  },
  /** The ring has the nice value -5 instead. Returns, for two overloads, whether V8's threads have left SCHED_IDLE with that value. */
  async niceLoans() {
    await compileUntilIdlePolicy();
    const [thread] = withIdlePolicy();
    const isLent = () => policyOf(thread) !== SCHED_IDLE && niceOf(read(thread, 'stat')) === -5;
    const results = [];
    while (results.length < 2) {
      await compileUntilIdlePolicy();
      // After a second without work, V8's threads would leave SCHED_IDLE anyway.
      let wasLent = false;
      for (const end = Date.now() + 700; !wasLent && Date.now() < end;) wasLent = isLent();
      results.push(wasLent);
    }
    return results;
  },
  /** The ring has the nice value -5 instead. Waits until a later worker has 0, and returns the values of a job thread and a child. */
  async later() {
    const before = threads();
    const sampler = new native.CallSampler();
    const job = niceOf(
      read(
        threads().find((thread) => !before.includes(thread)),
        'stat',
      ),
    );
    sampler.close();
    const [worker] = await once(startWorker('holder', newCell()), 'message');
    await until(() => niceOf(read(worker, 'stat')) === 0);
    return { job, child: niceOf(execFileSync('cat', ['/proc/self/stat'], { encoding: 'utf8' })) };
  },
  /** Sends SIGNAL to a daemon, and keeps the only CPU from ordinary threads. Returns the threads that remain after 0.3 s, and its signal. */
  async killed() {
    const daemon = spawn('prlimit', ['--core=0', process.execPath, __filename, addon, 'victim']);
    await once(daemon.stdout, 'data');
    const remaining = () => readdirSync(`/proc/${daemon.pid}/task`).filter((thread) => thread !== `${daemon.pid}`);
    native.setRoundRobin(1);
    const before = process.cpuUsage();
    const spentMs = () => Object.values(process.cpuUsage(before)).reduce((user, system) => user + system) / 1000;
    daemon.kill(process.env.SIGNAL);
    while (remaining().length > 0 && spentMs() < 300);
    return { remaining: remaining(), signal: (await once(daemon, 'close'))[1] };
  },
  /** Returns whether the child of a daemon exists before and after an orderly exit. */
  async stopped() {
    const daemon = spawn(process.execPath, [__filename, addon, 'victim']);
    await once(daemon.stdout, 'data');
    const child = readFileSync(`/proc/${daemon.pid}/task/${daemon.pid}/children`, 'utf8').trim();
    const before = existsSync(`/proc/${child}/comm`);
    // A stopped child cannot end by itself.
    if (before) process.kill(Number(child), 'SIGSTOP');
    daemon.stdin.end();
    await once(daemon, 'close');
    const after = existsSync(`/proc/${child}/comm`);
    if (after) process.kill(Number(child), 'SIGKILL');
    return { before, after };
  },
  async victim() {
    await compileUntilIdlePolicy();
    console.log();
    await once(process.stdin.resume(), 'end');
    return 'ended';
  },
  async blocked() {
    const cell = newCell();
    const [holder] = await once(startWorker('holder', cell), 'message');
    const lent = waitForHolder(cell);
    await until(() => priorityOf(holder) === 0);
    return lent;
  },
  async secondLoop() {
    const cell = newCell();
    await once(startWorker('holder', cell), 'message');
    const worker = startWorker('leases', cell);
    const [[result]] = await Promise.all([once(worker, 'message'), once(worker, 'exit')]);
    await scenarios.idle();
    return result;
  },
};

async function main() {
  // libuv has not started its pool yet.
  const threadsOfNode = threads();
  const sampler = new native.CallSampler();
  if (name === 'later' || name === 'niceLoans') native.setNice(-5);
  else native.setRoundRobin(RING);
  native.lowerBackgroundThreads();
  const result = await scenarios[name](threadsOfNode);
  sampler.close();
  process.stdout.write(JSON.stringify(result), () => process.exit());
}

void (isMainThread ? main() : roles[name]());
