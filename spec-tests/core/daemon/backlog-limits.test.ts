import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { ReaderMonitor, ReaderState } from '../../../core/base/reader-state.js';
import type { ClusterConfig } from '../../../core/daemon/config/model.js';
import { backlogLimits } from '../../../core/daemon/backlog-limits.js';
import { BacklogPool, ClientBacklog } from '../../../core/host/queues/client-backlog.js';
import { memorySize } from '../../../core/platform/memory-size.js';
import { eventually } from '../../support/wait.js';

const MIB = 1024 * 1024;

describe('the memory for backlogs (docs/reference/node/slow-readers.md)', () => {
  const limitsOf = (memoryMib: number, system = {}) => backlogLimits({ system } as ClusterConfig, memoryMib * MIB);

  it('is a share of the memory, unless a limit is written', () => {
    const shares = [128, 256, 512, 1024, 4096, 65536].map((mib) => Math.floor(limitsOf(mib).allQueuesBytes! / MIB));
    expect(shares).to.deep.equal([16, 85, 256, 256, 1024, 4096]);
    for (const bytes of [MIB, 1000 * MIB])
      expect(limitsOf(512, { ipcAllQueuesBytes: bytes }).allQueuesBytes).to.equal(bytes);
  });

  it('takes 128 MiB of 512 without a hold, and is freed without a garbage collection', async () => {
    const limits = limitsOf(512);
    const blocks: Uint8Array[] = [];
    const freeBlock = (block: Uint8Array): void => {
      blocks.push(block);
      limits.freeBlock!(block);
    };
    const fail = (why: unknown): void => expect.fail(String(why));
    const backlog = new ClientBacklog(new BacklogPool({ ...limits, freeBlock }), {
      queued: () => undefined,
      stateChanged: fail,
      overflowed: fail,
    });
    const full = { event: () => false, readMark: 0 };
    const parts = [new Uint8Array(200), new Uint8Array(MIB / 16)];
    for (const shared = { serial: 0 }; shared.serial < 128 * 16; shared.serial++) {
      backlog.throttle.requested(MIB / 16);
      backlog.event(full, parts, false, shared);
      backlog.flush(full, 0);
    }
    expect(backlog.throttle.isClosed).to.equal(false);
    backlog.clear();
    expect(blocks.reduce((sum, { length }) => sum + length, 0)).to.be.at.least(120 * MIB);
    await eventually('the release', () => blocks.every(({ length }) => length === 0));
  });

  const CGROUPS: [what: string, groups: string, files: Record<string, number | string>, bytes: number][] = [
    ['no control group', '', {}, 1000],
    ['v2 without a limit', '0::/a', { 'a/memory.max': 'max' }, 1000],
    ['a limited slice', '0::/a/b', { 'a/memory.max': 300, 'a/b/memory.max': 500 }, 300],
    ['memory.high', '0::/a', { 'a/memory.max': 'max', 'a/memory.high': 200 }, 200],
    ['a container on v2', '0::/', { 'memory.max': 400 }, 400],
    ['v1', '5:cpu:/b\n4:memory:/a\n0::/', { 'memory/a/memory.limit_in_bytes': 600 }, 600],
    ['v1 without a limit', '4:memory:/', { 'memory/memory.limit_in_bytes': '9223372036854771712' }, 1000],
    ['a container on v1', '4:memory:/docker/a', { 'memory/memory.limit_in_bytes': 700 }, 700],
  ];
  for (const [what, groups, files, bytes] of CGROUPS) {
    it(`is found with ${what}`, () => {
      const root = mkdtempSync(join(tmpdir(), 'chorale-memory-'));
      const write = (path: string, text: number | string): void => {
        mkdirSync(dirname(join(root, path)), { recursive: true });
        writeFileSync(join(root, path), `${text}\n`);
      };
      try {
        write('proc/self/cgroup', groups);
        for (const [path, text] of Object.entries(files)) write(`sys/fs/cgroup/${path}`, text);
        expect(memorySize(root, 1000)).to.equal(bytes);
      } finally {
        rmSync(root, { recursive: true });
      }
    });
  }
});

describe('a hold', () => {
  const { KEEPS_UP, HOLDS, LAGS } = ReaderState;

  /** The states of a reader whose backlog has these percentages of its limit, 45 s apart. */
  function statesAt(...percentages: number[]): number[] {
    const monitor = new ReaderMonitor();
    return percentages.map((bytes, i) => {
      monitor.update(bytes, 100 - bytes, true, 45_000 * i);
      return monitor.state;
    });
  }

  it('lasts from 60 % down to 50 %, for any time while the backlog shrinks', () => {
    expect(statesAt(60, 61, 59, 57, 55, 51, 50)).to.deep.equal([KEEPS_UP, HOLDS, HOLDS, HOLDS, HOLDS, HOLDS, KEEPS_UP]);
  });

  it('ends after 90 s in which the backlog has grown, until the reader recovers', () => {
    expect(statesAt(61, 62, 63, 70, 80, 40, 61)).to.deep.equal([HOLDS, HOLDS, LAGS, LAGS, LAGS, KEEPS_UP, HOLDS]);
  });
});
