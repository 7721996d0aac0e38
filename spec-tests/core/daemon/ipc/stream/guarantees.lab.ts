import { basename, dirname } from 'node:path';
import { createInterface } from 'node:readline';
import { expect } from 'chai';
import { streamPath } from '../../../../../core/client/protocol/stream.js';
import { daemons } from '../../../features/coordination/node-kinds.js';
import { SATELLITE } from '../../../features/coordination/satellite-daemon.js';
import { needsLab } from '../../../../system/interop/lab.js';
import { LONG } from '../../../../support/effort.js';
import { Container } from './container.js';

const MOCHA = [
  'node_modules/mocha/bin/mocha.js',
  '--reporter',
  'spec',
  'spec-tests/core/features/coordination/node-kinds.lab.ts',
];

describe("the client's guarantees in a container", function () {
  needsLab(this);

  for (const [kind, here] of Object.entries({ 'a daemon': 1, ...(LONG && { 'a satellite': SATELLITE }) })) {
    it(`hold over the stream socket of ${kind}`, async () => {
      const nodes = await daemons([1, 2], here);
      let container: Container | undefined;
      try {
        await nodes.start();
        const sockets = Object.entries(nodes.paths).map(([where, path]) => [where, streamPath(path)] as const);
        const mounts = Object.fromEntries(sockets.map(([where, path]) => [`/run/${where}`, dirname(path)]));
        const inside = Object.fromEntries(sockets.map(([where, path]) => [where, `/run/${where}/${basename(path)}`]));
        container = new Container(MOCHA, {
          mounts,
          env: { CHORALE_KEEP_BUILD: 'true', CHORALE_TEST_STREAMS: JSON.stringify(inside) },
        });
        const { stdin, stderr } = container.child;
        let isRunning = true;
        // The mounts stay while the daemons are killed and started again.
        for await (const line of createInterface({ input: stderr })) {
          if (!line.startsWith('please')) continue;
          if (line === 'please stop') await nodes.stop();
          else if (!isRunning) await nodes.start();
          isRunning = line === 'please start';
          stdin.write('\n');
        }
        const output = await container.result();
        expect(await container.closed, output).to.equal(0);
        expect(output).to.match(/the client on a stream socket[^]* \d\d passing/);
        expect(nodes.log().filter((line) => /bug in|is isolated/.test(line))).to.deep.equal([]);
      } finally {
        await container?.kill();
        await nodes.remove();
      }
    });
  }
});
