import { expect } from 'chai';
import { defineConditions, type Condition } from '../../../core/base/conditions.js';
import { statusData, statusText } from '../../../core/cli/commands/status/status-text.js';
import { topView } from '../../../core/cli/commands/top/top-view.js';
import { ratesBetween } from '../../../core/cli/commands/top/rates.js';
import { Screen } from '../../../core/client/command/screen.js';
import { plainStyle } from '../../../core/client/command/style.js';
import { conditionFields } from '../../../core/client/protocol/condition-views.js';
import { faultsOf } from '../../../core/client/protocol/faults.js';
import type { Overview } from '../../../core/client/protocol/overview.js';
import { outageCondition } from '../../../core/host/contract/workload.js';
import { SUPERVISION } from '../../../core/sdk/supervision/conditions.js';
import { MAINTENANCE_CONDITIONS } from '../../../core/services/maintenance/conditions.js';
import { avertedOf } from '../../../plugins/fence/averted.js';
import { FENCE } from '../../../plugins/fence/conditions.js';
import { overview } from './overviews.js';

const ERROR = 'Failed: no answer';

/** Node 3 has left. */
function seen(...conditions: Condition[]): Overview {
  return overview({
    nodes: overview().nodes.map((node) => ({ ...node, member: node.nodeId !== 3 })),
    lastChange: { timeMs: 4_650_000, joined: [], left: [3], count: 3, departures: [] },
    plugins: [{ service: 'a', fields: [], commands: [], ...conditionFields(conditions) }],
  });
}

const headsOf = (one: Overview): string[] => statusText(one, plainStyle).match(/^! .*/gm) ?? [];

describe('faults and their consequences', () => {
  const lost = seen(
    outageCondition('shop', { cause: 'it waits', remedy: 'see', unconfirmed: { nodes: ['n3'] } }),
    FENCE.raise('fence-stuck', { name: 'n3', attempt: 2, error: `bmc3: ${ERROR}` }),
    ...['bmc1', 'bmc2', 'bmc3'].map((name) => FENCE.raise('fence-device-failing', { name, error: ERROR })),
  );

  it('gives one warning for a lost node with broken controllers, and keeps all of them in the JSON', () => {
    expect(statusText(lost, plainStyle)).to.match(
      /\n\n! not on this ring: node 3.*\n {2}- shop may still run.*\n {2}- fencing of n3.*\n {2}- fence device bmc1.*\n {2}- node 3 \(n3\) left.*\n +and 2 more.*$/,
    );
    expect(statusText(lost, plainStyle, { all: true })).to.contain('  - fence device bmc3');
    expect(statusData(lost)).to.have.property('warnings').with.length(7);
    const model = { overview: lost, rates: ratesBetween(undefined, lost), paused: false, help: false, delaySeconds: 1 };
    const top = topView({ ...model, sort: 'name' }, 100, 24, plainStyle).join('\n');
    expect(top.match(/^ ! .*\n.*/gm))
      .to.have.length(1)
      .and.match(/- shop may still run/);
  });

  it('folds the catch-up of a manager that waits for a fencing, and no other', () => {
    const catchUp = MAINTENANCE_CONDITIONS.raise('service-catching-up', { service: 'amf', nodes: 'nodes 1, 2' });
    expect(headsOf(seen(catchUp, FENCE.raise('fence-pending', { name: 'n3', state: 'lost' })))).to.have.length(1);
    expect(headsOf(seen(catchUp))).to.have.length(2);
  });

  it('keeps unrelated faults apart', () => {
    const failed = (name: string) => SUPERVISION.raise('workload-cannot-start', { name, node: 'n1', cause: 'no disk' });
    const heads = headsOf(
      seen(
        outageCondition('webshop', { cause: 'it failed', lastError: 'no disk', remedy: 'see' }),
        failed('webshop'),
        failed('shop'),
        FENCE.raise('fence-device-failing', { name: 'bmc1', error: ERROR }),
        FENCE.raise('fence-device-failing', { name: 'bmc2', error: 'wrong password' }),
      ),
    );
    expect(heads.map((line) => line.split(' ', 4).join(' '))).to.deep.equal([
      ...['! webshop is wanted,', '! not on this', '! shop could not'],
      ...['! fence device bmc1', '! fence device bmc2'],
    ]);
  });

  it('loses no condition to causes that name each other', () => {
    const table = defineConditions({
      a: { severity: 'info', text: 'a', follows: ['b'] },
      b: { severity: 'info', text: 'b', follows: ['a'] },
    });
    expect(faultsOf([table.raise('a'), table.raise('b')])).to.have.length(2);
  });

  it('shows averted fencings for an hour, and warns of the third', () => {
    const event = { nodeId: 3, kind: 'averted', reporter: 1, text: 'it is back on the ring', timeMs: 0 } as const;
    const after = (count: number, nowMs: number) =>
      avertedOf({ nodeId: 3, name: 'n3' }, Array(count).fill(event), nowMs);
    expect(after(2, 1000)).to.deep.include({ conditions: [] });
    expect(after(5, 1000)!.conditions[0]!.text).to.contain('n3 was nearly fenced 5 times');
    expect(after(5, 700_000)!.text).to.contain('fencing averted 5 times in an hour');
    expect(after(5, 3_600_000)).to.equal(undefined);
  });

  it('does not erase the last column of a full line on the screen', () => {
    let written = '';
    const screen = new Screen({ columns: 4, rows: 2, write: (text) => (written += text) });
    screen.enter();
    screen.draw(['code', 'abc']);
    screen.leave();
    expect(written).to.contain('abc\u001b[K').and.not.contain('code\u001b[K');
  });
});
