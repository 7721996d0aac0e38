import { expect } from 'chai';
import { textReport, xmlReport, type Report } from '../../../../plugins/cman/cli/tools/clustat-report.js';
import { parseOptions } from '../../../../plugins/cman/cli/tools/options.js';
import { typed } from './run.js';

describe("the suite's commands", () => {
  it('parse options as getopt does', () => {
    const table = { a: ['', ''], t: ['<seconds>', ''], d: ['[LEVEL]', ''] } as const;
    expect(parseOptions(['-at', '-1', 'join', '-d', 'x', '-ad0', '-t5', '--', '-a'], table)).to.deep.include({
      given: ['a', 't-1', 'd', 'a', 'd0', 't5'].map((word) => [word[0], word.slice(1)]),
      words: ['join', 'x', '-a'],
    });
    expect(parseOptions(['-t'], table)).to.equal("option requires an argument -- 't'");
  });

  const cases: Record<string, readonly [number, string, string]> = {
    'clustat -Q': [1, '', 'Could not connect to CMAN: No such file or directory\n'],
    'clustat -i 1 -x': [1, "Error: Options '-i' and '-x' are mutually exclusive\n", ''],
    'clusvcadm -e web': [1, 'Could not connect to cluster service\n', ''],
    'clusvcadm -q -l': [1, '', ''],
    'clusvcadm -M vm:one': [1, 'Migration requires a target cluster member\n', ''],
    'cman_tool status': [1, '', 'cman_tool: Cannot open connection to cman, is it running ?\n'],
    'cman_tool -y': [1, '', "cman_tool: invalid option -- 'y'\nPlease use '-h' for usage.\n"],
    'cman_tool status nodes': [1, '', "cman_tool: can't specify two operations\n"],
    'cman_tool votes -v x': [1, '', 'cman_tool: argument to v (x) is not an integer\n'],
    'cman_tool expected': [1, '', 'cman_tool: no votes specified: give -e <votes>\n'],
    'fence_tool ls': [1, '', ''],
    'fence_tool join': [1, '', "fence_tool: can't connect to cman\n"],
    'fence_node n2': [1, '', 'fence_node: cannot connect to cman\n'],
  };
  for (const [line, expected] of Object.entries(cases)) {
    it(`without a daemon: ${line}`, async () => {
      expect(await typed(line, '/nonexistent/choraled.sock')).to.deep.equal(expected);
    });
  }
});

describe("clustat's report", () => {
  const member = { isOnline: true, isLocal: false, isEstranged: false, hasManager: false };
  const service = { frozen: false, partial: false, restarts: 0, lastTransitionMs: 0, reason: '' };
  const report: Report = {
    cluster: { name: 'r&d', id: 7, generation: 12 },
    isQuorate: true,
    members: [
      { ...member, id: 1, name: 'n1', isLocal: true, hasManager: true },
      { ...member, id: 2, name: 'n2', isOnline: false },
      { ...member, id: 0, name: '/dev/sdb' },
    ],
    services: [
      { ...service, name: 'service:db', state: 'failed', lastOwner: 2 },
      { ...service, name: 'service:web', state: 'started', owner: 1, frozen: true, partial: true },
    ],
  };
  const all = { member: undefined, service: undefined, isLong: false, columns: 80 };

  it("has the original's columns", () => {
    expect(textReport(report, all).text.split('\n').slice(1)).to.deep.equal([
      'Member Status: Quorate',
      '',
      ' Member Name                             ID   Status',
      ' ------ ----                             ---- ------',
      ' n1                                          1 Online, Local, rgmanager',
      ' n2                                          2 Offline',
      ' /dev/sdb                                    0 Online, Quorum Disk',
      '',
      ' Service Name                   Owner (Last)                   State         ',
      ' ------- ----                   ----- ------                   -----         ',
      ' service:db                     (n2)                           failed        ',
      ' service:web                    n1                             started   [ZP]',
      '',
    ]);
  });

  it('has the attributes that check_rhcs reads', () => {
    const { text } = xmlReport(report, all);
    expect(text).to.include(
      '<cluster name="r&#38;d" id="7" generation="12"/>\n  <quorum quorate="1" groupmember="1"/>',
    );
    expect(text).to.include('"n1" state="1" local="1" estranged="0" rgmanager="1" rgmanager_master="0" qdisk="0"');
    expect(text).to.include('qdisk="1" nodeid="0x00000000"');
    expect(text).to.include('state_str="started" flags="3" flags_str="frozen partial" owner="n1" last_owner="none"');
  });

  it('gives the state of one member or service as the exit code', () => {
    const selections = [
      ...['n1', 'n2', 'n9'].map((name) => ({ ...all, member: name })),
      ...['web', 'db', 'other'].map((name) => ({ ...all, service: `service:${name}` })),
    ];
    expect(selections.map((one) => textReport(report, one).exitCode)).to.deep.equal([0, 1, -1, 0, 114, -1]);
    expect(selections.map((one) => xmlReport(report, one).exitCode)).to.deep.equal([0, 1, 0, 0, 114, 0]);
  });
});
