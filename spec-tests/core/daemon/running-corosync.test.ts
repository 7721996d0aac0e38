import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { checkClientSockets } from '../../../core/daemon/libqb-server.js';
import { runningCorosync } from '../../../core/platform/running-corosync.js';
import { ownRunDirectory } from '../../../core/client/protocol/socket-path.js';

describe('daemon: a Corosync that runs on this host', () => {
  let proc: string;
  beforeEach(() => {
    proc = mkdtempSync(join(tmpdir(), 'chorale-proc-'));
    for (const network of ['self', 'other']) {
      mkdirSync(join(proc, network, 'net'), { recursive: true });
      writeFileSync(join(proc, network, 'net/unix'), '');
    }
  });
  afterEach(() => rmSync(proc, { recursive: true }));

  function addProcess(pid: number, name: string, words: readonly string[], network = 'self'): void {
    mkdirSync(join(proc, `${pid}`));
    writeFileSync(join(proc, `${pid}/comm`), `${name}\n`);
    writeFileSync(join(proc, `${pid}/cmdline`), words.map((word) => `${word}\0`).join(''));
    symlinkSync(`../${network}/net`, join(proc, `${pid}/net`));
  }

  it('is not Chorale under its name, a zombie, one of its tools, or a daemon in another network namespace', () => {
    addProcess(10, 'corosync', ['/usr/bin/node', '/usr/bin/choraled', '-f']);
    addProcess(11, 'corosync', []);
    addProcess(12, 'corosync-qdevic', ['/usr/sbin/corosync-qdevice']);
    addProcess(13, 'corosync', ['/usr/sbin/corosync', '-f'], 'other');
    mkdirSync(join(proc, '14'));
    expect(runningCorosync(proc)).to.equal(undefined);
    addProcess(15, 'corosync', ['/usr/sbin/corosync', '-f']);
    expect(runningCorosync(proc)).to.equal(15);
  });

  it('is not found without /proc', () => {
    expect(runningCorosync(join(proc, 'missing'))).to.equal(undefined);
  });

  it('holds socket names that libqb pads with zeros, and "choraled -t" finds them taken', async () => {
    const check = (): void => checkClientSockets(['cpg'], join(ownRunDirectory(), `choraled-t${process.pid}.sock`));
    expect(check).not.to.throw();
    const server = createServer().listen(`\0t${process.pid}.cpg`.padEnd(100, '\0'));
    await once(server, 'listening');
    try {
      expect(check).to.throw(/clients of service cpg cannot be served/);
    } finally {
      server.close();
    }
  });
});
