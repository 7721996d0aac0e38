import { expect } from 'chai';
import { needsLab } from '../interop/lab.js';
import { Host, ROOT, type User } from './host.js';

const [APPLICATION, OPERATOR, OUTSIDER] = [{ uid: 61001 }, { uid: 61003 }, { uid: 61004 }];
const NAME = 'shop/mail';

describe('the status page without a token', function () {
  needsLab(this);
  let host: Host;

  before(async () => {
    await (host = new Host()).boot();
    const text = `totem {\nversion: 2\ncluster_name: test\n}
nodelist {\nnode {\nnodeid: 1\nname: n1\nring0_addr: 127.0.0.1\n}\n}\nquorum {\nprovider: corosync_votequorum\n}
system {\nstate_dir: ${host.directory}\nsched_rr: no\nrehearsal: no\nhttp: 127.0.0.1:9165\n}
logging {\nto_stderr: yes\nto_syslog: no\n}\nuidgid {\nuid: ${OPERATOR.uid}\n}
access {\nuid: ${APPLICATION.uid}\nservices: coordination\nwrite: bank/\n}\n`;
    await (await host.daemon(host.write('corosync.conf', text))).find(/HTTP is served/);
    await host.chorale('queue', 'add', NAME, '1');
  });
  after(() => host?.close());

  /** For each path: the status, and whether the answer has the queue's name. */
  async function seenBy(user: User): Promise<string> {
    const program = `for (const path of ['lists.json', 'cluster.json', 'metrics', 'readyz']) {
      const answer = await fetch('http://127.0.0.1:9165/' + path);
      console.log(answer.status + (path !== 'cluster.json' && (await answer.text()).includes('${NAME}') ? ' named' : ''));
    }`;
    return (await host.run(user, [process.execPath, '--input-type=module', '-e', program])).text
      .trim()
      .replaceAll('\n', ', ');
  }

  it('shows names to root and operators', async () => {
    for (const user of [ROOT, OPERATOR]) expect(await seenBy(user)).to.equal('200 named, 200, 200 named, 200');
  });

  it('gives other users only the health checks, and the metrics without names', async () => {
    for (const user of [APPLICATION, OUTSIDER]) expect(await seenBy(user)).to.equal('403, 403, 200, 200');
  });
});
