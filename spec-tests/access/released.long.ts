// @needs root
// @minutes 1
import { copyFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { needsReleases, releasedDaemon } from '../released/builds.js';
import { commitOf } from '../released/releases.js';
import type { Application } from './application.js';
import { CALL_COUNT, callsOn, having } from './calls.js';
import { Host, PROJECT } from './host.js';

const RELEASE = commitOf('0.4.0');
const SHOP = { uid: 61001 };
const ACCESS = `access {\nuid: ${SHOP.uid}\nservices: coordination cpg\nwrite: shop/\n}\n`;

describe('access sections beside release 0.4.0', function () {
  this.timeout(300_000);
  needsReleases(RELEASE);
  let host: Host;
  let old: string;
  const file = (name: string): string => join(host.directory, name);
  const connects = ({ cluster, outcome }: Application) => outcome(cluster);

  function start(instance: string, sections: string, checkout = PROJECT) {
    mkdirSync(file(instance));
    const system = `system {\ninstance: ${instance}\nstate_dir: ${file(instance)}\nsched_rr: no\nrehearsal: no\n}\n`;
    const text = `${sections}${system}logging {\nto_stderr: yes\nto_syslog: no\n}\n${ACCESS}`;
    return host.daemon(host.write(`${instance}.conf`, text), checkout);
  }

  const ringNode = (
    nodeId: number,
  ): string => `totem {\nversion: 2\ncluster_name: test\ntransport: udpu\ntoken: 10000\n}
nodelist {\nnode {\nnodeid: 1\nname: new\nring0_addr: 127.0.0.1\n}\nnode {\nnodeid: 2\nname: old\nring0_addr: 127.0.0.2\n}\n}
quorum {\nprovider: corosync_votequorum\n}\nservice {\nname: ${file('counter.mjs')}\n}
satellites {\nkeyfile: ${file('ring.key')}\nnodeids: 1000-1999\nport: ${5410 + nodeId}\n}\n`;

  const satellite = (nodeId: number, parent: number): string => `totem {\nversion: 2\ncluster_name: test\n}
satellite {\nnodeid: ${nodeId}\nname: s${nodeId}\nkeyfile: ${file(`keys/satellite-${nodeId}.key`)}
parents: 127.0.0.${parent}:${5410 + parent}\nprefer: yes\n}\n`;

  before(async () => {
    old = join(releasedDaemon(RELEASE), '../../../..');
    await (host = new Host()).boot();
    // Outside of the checkout, each daemon gives the service its own SDK.
    copyFileSync(join(PROJECT, 'dist/spec-tests/defined/counter.js'), file('counter.mjs'));
    await host.chorale('keygen', '-k', file('ring.key'));
    await host.chorale('keygen', '-k', file('ring.key'), '--satellites', '1001-1002', '--out', file('keys'));
    await Promise.all([start('new', ringNode(1)), start('old', ringNode(2), old)]);
    await Promise.all([start('near', satellite(1001, 1)), start('far', satellite(1002, 2))]);
  });
  after(() => host?.close());

  for (const instance of ['new', 'near']) {
    it(`confine the clients of that release, on the node "${instance}"`, async () => {
      const shop = host.application(SHOP, instance, { library: old });
      expect(having(await shop(callsOn, 'bank/'), 'ACCESS_DENIED')).to.have.length(CALL_COUNT);
      expect(having(await shop(callsOn, 'shop/'), 'done')).to.have.length(CALL_COUNT);
      const add = ({ cluster, counter, outcome }: Application) =>
        outcome(async () => (await cluster()).service(counter).add());
      expect(await shop(add)).to.equal('ACCESS_DENIED');
      expect(await host.chorale('map', 'list', '--instance', 'old'))
        .to.include('shop/name')
        .and.not.include('bank/');
    });
  }

  it('admit nobody on a node of that release, nor on a satellite of one', async () => {
    expect(await host.application(SHOP, 'old')(connects)).to.equal('ACCESS_DENIED');
    expect(await host.application(SHOP, 'far')(connects)).to.not.equal('done');
  });
});
