import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { statIfPresent } from '../../../../core/platform/named-file.js';
import { warningsOf } from '../../../../core/client/protocol/node-warnings.js';
import { checkSettings } from '../../../../plugins/fence/cli/settings-check.js';
import { withFailover } from '../../cli/warnings.js';

describe('hazardous choices', () => {
  let root: string;
  beforeEach(() => (root = mkdtempSync(join(tmpdir(), 'chorale-hazards-'))));
  afterEach(() => rmSync(root, { recursive: true }));

  function write(path: string, text = ''): void {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }

  function fenceWarnings(changes: object, methods = [{ name: '1', uses: [] }]): string {
    const nodes = [1, 2].map((nodeId) => ({ nodeId, name: `n${nodeId}`, methods, unfence: [] }));
    const watchdog = { watchdogSeconds: 0, watchdogDevice: join(root, 'dev/watchdog') };
    return checkSettings({ nodes, cleanStart: false, skipUndefined: false, ...watchdog, ...changes }, root).join();
  }

  it('include clean_start, and skip_undefined where it exempts a node', () => {
    expect(fenceWarnings({ cleanStart: true })).to.match(/^clean_start /);
    expect(fenceWarnings({ skipUndefined: true }, [])).to.match(/^skip_undefined exempts n1, n2 /);
    expect(fenceWarnings({ skipUndefined: true })).to.equal('');
    expect(fenceWarnings({ skipUndefined: true, watchdogSeconds: 10 }, [])).to.equal('');
  });

  it('include a watchdog with nowayout, if it is the one in use', () => {
    write('watchdog0/nowayout', '1\n');
    write('watchdog1/nowayout', '0\n');
    expect(fenceWarnings({ watchdogSeconds: 10 })).to.match(/nowayout=0/);
    expect(fenceWarnings({ watchdogSeconds: 10, watchdogDevice: join(root, 'dev/watchdog1') })).to.equal('');
    expect(fenceWarnings({})).to.equal('');
  });

  it("include a blocked TCP port without leases, but not with Corosync's file or beside Corosync", () => {
    const warns = (hostTimeoutMs: number, version: string): boolean => {
      const view = withFailover({
        hostTimeoutMs,
        members: [{ nodeId: 3, process: false, host: false, givesUp: false }],
      });
      return /no TCP/.test(warningsOf({ ...view, nodes: view.nodes.map((node) => ({ ...node, version })) }).join());
    };
    expect([warns(500, '0.5.0'), warns(0, '0.5.0'), warns(500, 'Corosync')]).to.deep.equal([true, false, false]);
  });

  it('do not take a file that cannot be examined for a missing one', () => {
    symlinkSync('loop', join(root, 'loop'));
    expect(statIfPresent(join(root, 'none'))).to.equal(undefined);
    expect(() => statIfPresent(join(root, 'loop'))).to.throw(/ELOOP/);
  });
});
