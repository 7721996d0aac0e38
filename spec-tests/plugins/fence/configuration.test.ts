import { expect } from 'chai';
import { withoutPasswords } from '../../../core/base/passwords.js';
import { MaskedOutput } from '../../../core/daemon/capabilities/masked-output.js';
import { readConfiguration } from '../../../plugins/fence/configuration/source.js';
import { refuseBesideFenced } from '../../../plugins/fence/node/other-fencers.js';
import type { Files, Machine } from 'chorale/sdk/engine';
import { collect } from '../../../core/daemon/config/collect.js';
import { buildConfig } from '../../../core/daemon/config/build.js';
import { Report } from '../../../core/daemon/config/errors.js';
import { thisHost } from '../../../core/daemon/config/host.js';
import { parseCorosyncConf } from '../../../core/daemon/config/parser.js';

const SERVICE = 'service {\nname: chorale/fence\n}\n';
const RING = `totem {\nversion: 2\ntransport: udpu\n}\nnodelist {
node {\nname: n1\nnodeid: 1\nring0_addr: 127.0.0.1\n}\nnode {\nnodeid: 2\nring0_addr: 127.0.0.2\n}\n}\n`;
const FENCING = `fencing {
  post_fail_delay: 2
  device {
    name: a
    agent: fence_a
    password: hunter2
  }
  node {
    name: n1
    method {
      device {
        name: a
        plug: 1
      }
      device {
        name: a
        plug: 2
      }
    }
    unfence {
      device {
        name: a
      }
    }
  }
}
`;

async function read(text: string) {
  const report = new Report();
  const collected = collect(parseCorosyncConf(text, 'f', report), report);
  const { entries } = await buildConfig(collected, 'f', thisHost('n1'), report);
  const values = new Map(entries.map(({ path, value }) => [path, value]));
  const keys = (prefix: string) => [...values.keys()].filter((key) => key.startsWith(prefix));
  return { ...readConfiguration({ get: (key) => values.get(key), keys }), values, warnings: report.warnings };
}

describe('the fencing section', () => {
  it('gives the methods in order, and every node of the nodelist', async () => {
    const { nodes, postFailDelayMs, problems, warnings } = await read(FENCING + SERVICE + RING);
    expect([...problems, ...warnings]).to.deep.equal([]);
    expect(postFailDelayMs).to.equal(2000);
    expect(nodes.map(({ name, unfence }) => [name, unfence.length])).to.deep.equal([
      ['n1', 1],
      ['127.0.0.2', 0],
    ]);
    expect(nodes[0]!.methods[0]!.uses.map(({ parameters }) => `${parameters}`)).to.deep.equal(['plug,1', 'plug,2']);
  });

  for (const [written, wrong, message] of [
    ['post_fail_delay: 2', 'post_fail_delay: 2s', 'f:2: fencing.post_fail_delay: "2s": is not valid'],
    ['post_fail_delay', 'post_fail_dealy', 'f:2: fencing.post_fail_dealy: is not a key here; did you mean'],
    ['    agent: fence_a\n', '', 'f:3: fencing.device: the section needs "agent: AGENT"'],
    ['password: hunter2', 'password = hunter2', 'f:6: fencing.device: write a password as'],
    ['password: hunter2', 'password: hunter2{', 'f:6: fencing.device: write a password as'],
    ['fencing {', 'fence {', 'f:6: fence.device.password: is outside the "fencing" section'],
    ['name: n1', 'name: n9', 'f:9: fencing.node: the nodelist has no node with name "n9"'],
    ['method {', 'methods {', 'f:10: fencing.node: cannot have a section "methods"; did you mean "method"?'],
    ['a\n        plug: 2', 'b\n        plug: 2', 'f:16: fencing.node.method.device: no device section defines "b"'],
    ['plug: 1', 'plug: 1\nplug: 3', 'f:14: fencing.node.method.device.plug: is set in line 13 too'],
  ] as const) {
    it(`reports ${message}`, async () => {
      const error = await read(FENCING.replace(written, wrong) + SERVICE + RING).catch(
        (thrown: Error) => thrown.message,
      );
      expect(error).to.contain(message).and.not.contain('hunter2');
    });
  }

  it('only warns without the service, and leaves the section of another program in cmap', async () => {
    const { warnings, values } = await read(FENCING.replace('n1', 'n9') + RING);
    expect(warnings.join()).to.contain('has no effect without the fence service');
    expect([...values.values()].join()).to.not.contain('hunter2');
    expect((await read(`fencing {\nmode: own\n}\n${RING}`)).values.get('fencing.mode')).to.equal('own');
  });
});

describe('passwords', () => {
  it('are masked in a document, and other values stay', () => {
    const document = (secret: string): string =>
      JSON.stringify([
        'cluster',
        {},
        [
          ['totem', { token: '3000' }, []],
          ['fencedevice', { community: secret, snmp_priv_passwd: secret, passwd_script: '/bin/p' }, []],
        ],
      ]);
    expect(withoutPasswords(document('a"b'))).to.equal(document('***'));
  });

  it('are masked when they span two reads of the output', () => {
    const output = new MaskedOutput(['hunter2']);
    for (const part of ['bad hun', 'ter2\n']) output.add(Buffer.from(part));
    expect(Buffer.from(output.bytes).toString()).to.equal('bad ***\n');
  });
});

describe('the fence service beside the original fenced', () => {
  const start = (program: string, nodes: number[]) => () => {
    const files = { read: (path: string) => (path === '/var/run/fenced.pid' ? '77\n' : undefined) } as Files;
    const machineState = { processName: (pid: number) => (pid === 77 ? program : '') } as Machine;
    const cpg = { nodesOf: (group: string) => (group === 'fenced:daemon\0' ? nodes : []) };
    refuseBesideFenced({}, { files, machineState, processGroups: () => cpg });
  };

  it('refuses to start, but not for a stale pid file', () => {
    expect(start('fenced', [])).to.throw('the original fenced runs with pid 77');
    expect(start('', [2])).to.throw('the original fenced runs on node 2');
    expect(start('bash', [])).to.not.throw();
  });
});
