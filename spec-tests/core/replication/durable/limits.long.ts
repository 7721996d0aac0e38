import { mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import type { Cluster } from 'chorale';
import { ChoraleNodes } from '../../../../bench/coordination/chorale-nodes.js';
import { outage } from '../../../../bench/coordination/measure.js';
import { NODES, Servers } from '../../../../bench/coordination/system.js';
import { statusField } from '../../../../bench/ring/proc.js';
import { eventually } from '../../../support/wait.js';

const KEYS = 100_000;
const MAX_BYTES = 256 * 2 ** 20;
const IN_FLIGHT = 256;
const keyOf = (number: number): string => `k${number}`;
/** With the keys, the values come within 1 % of the limit. */
const VALUE_BYTES = Math.floor((0.995 * MAX_BYTES) / KEYS) - keyOf(KEYS).length;
const valueOf = (number: number): Uint8Array => Buffer.alloc(VALUE_BYTES, `${number} `);

/** A full budget on three real daemons and a real file system. It measures time, and needs an idle machine. */
describe('a map of 100,000 keys and 256 MiB @alone', function () {
  this.timeout(600_000);
  const servers = new Servers();
  let directory: string;
  let nodes: ChoraleNodes;
  let cluster: Cluster;
  let emptyFailoverMs: number;
  const report = (text: string): void => console.log(`      ${text}`);

  /** Starts a node, and returns the milliseconds until it answers a linearizable read. */
  async function start(node: number): Promise<number> {
    const began = performance.now();
    nodes.start(node);
    await using client = await eventually('the daemon', () => nodes.connect(node).catch(() => undefined));
    const { value } = await client.map.get<Uint8Array>(keyOf(KEYS - 1), { timeoutMs: 120_000 });
    if (value !== undefined || emptyFailoverMs !== undefined)
      expect(Buffer.from(value!)).to.deep.equal(valueOf(KEYS - 1));
    return Math.round(performance.now() - began);
  }

  /** The median of three. */
  async function failoverMs(): Promise<number> {
    const times = [];
    for (let i = 0; i < 3; i++) {
      times.push(await outage({ put: (key, value) => cluster.map.set(key, value) }, () => servers.kill(1)));
      await start(1);
    }
    return Math.round(times.sort((a, b) => a - b)[1]!);
  }

  /** Writes one key at a time during `action`, and returns the longest wait. */
  async function longestWriteMs(action: () => Promise<void>): Promise<number> {
    let longest = 0;
    let isRunning = true;
    const write = async (): Promise<void> => {
      for (; isRunning; await sleep(5)) {
        const began = performance.now();
        await cluster.map.set(keyOf(0), 'probe');
        longest = Math.max(longest, performance.now() - began);
      }
    };
    await Promise.all([write(), action().finally(() => (isRunning = false))]);
    return Math.round(longest);
  }

  async function fill(count: number): Promise<void> {
    let next = 1;
    const write = async (): Promise<void> => {
      while (next < count) await cluster.map.set(keyOf(next), valueOf(next++), { timeoutMs: 120_000 });
    };
    await Promise.all(Array.from({ length: IN_FLIGHT }, write));
  }

  before(async () => {
    directory = mkdtempSync('/var/tmp/chorale-limits-');
    nodes = await ChoraleNodes.start(servers, directory, false, 'budget {\n  map: 265 MiB\n}\n');
    cluster = await eventually('the daemon', () => nodes.connect(2).catch(() => undefined));
    await cluster.map.set(keyOf(0), 'probe');
    // A node that has never had the state cannot stand in for the one that is killed.
    for (const node of NODES) {
      await using client = await eventually('the daemon', () => nodes.connect(node).catch(() => undefined));
      await client.map.set(keyOf(0), 'probe');
    }
    emptyFailoverMs = await failoverMs();
    const began = performance.now();
    await fill(KEYS);
    // The log after the snapshot grows too.
    await fill(0.45 * KEYS);
    const peakMb = statusField(readFileSync(`/proc/${servers.pid(2)}/status`, 'utf8'), 'VmHWM')! / 1e6;
    report(`written in ${Math.round(performance.now() - began)} ms; peak memory of a daemon ${Math.round(peakMb)} MB`);
  });

  afterEach(function () {
    if (this.currentTest?.state === 'failed') report(servers.output);
  });

  after(async () => {
    await cluster?.close();
    await servers.close();
    rmSync(directory, { recursive: true, force: true });
  });

  it('refuses 3 MiB more, with an error that names the limit', async () => {
    const refusal = (write: Promise<unknown>): Promise<string> =>
      write.then(
        () => 'accepted',
        ({ message }: Error) => message,
      );
    const steps = [1, 2, 3].map((number) => ({ set: keyOf(number), value: new Uint8Array(2 ** 20) }));
    expect(await refusal(cluster.map.transaction(steps))).to.match(/265 MiB.*budget\.map/);
  });

  it('restarts a node from its disk in under 5 s', async () => {
    await servers.kill(3);
    const ms = await start(3);
    report(`restart: ${ms} ms`);
    expect(ms).to.be.below(5000);
  });

  it('fails over as fast as with no data', async () => {
    const ms = await failoverMs();
    report(`failover: ${ms} ms, and ${emptyFailoverMs} ms with no data`);
    expect(ms).to.be.below(2 * emptyFailoverMs + 50);
  });

  it('serves while an empty node catches up', async () => {
    await servers.kill(3);
    const stateDir = nodes.stateDirectory(3);
    for (const name of readdirSync(stateDir)) rmSync(join(stateDir, name), { recursive: true });
    const waitMs = await longestWriteMs(async () => report(`catch-up: ${await start(3)} ms`));
    report(`longest write meanwhile: ${waitMs} ms`);
    expect(waitMs).to.be.below(1000);
  });

  it('has every key after all nodes were killed at once', async () => {
    await servers.close();
    report(`restart of all nodes: ${Math.max(...(await Promise.all(NODES.map(start))))} ms`);
    await using client = await nodes.connect(3);
    for (let first = 1; first <= 9; first++) {
      const entries = await client.map.list<Uint8Array>(keyOf(first), { timeoutMs: 120_000 });
      expect(entries).to.have.length((KEYS - 1) / 9);
      expect(
        entries.filter(({ key, value }) => Buffer.compare(value, valueOf(Number(key.slice(1)))) !== 0).length,
      ).to.equal(0);
    }
  });
});
