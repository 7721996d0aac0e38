import { expect } from 'chai';
import { defineConditions, withWarnings, type Condition } from '../../../../core/base/conditions.js';
import { statusData } from '../../../../core/cli/commands/status/status-text.js';
import { NODE_METRICS } from '../../../../core/daemon/monitoring/http/metrics/node-metrics.js';
import { pluginViews } from '../../../../core/daemon/monitoring/overview/plugin-views.js';
import { ConditionEvents, type Threshold } from '../../../../core/cli/notify/condition-events.js';
import { PluginView } from '../../../../core/client/protocol/control.proto.js';
import { MEMBERSHIP } from '../../../../core/client/protocol/node-conditions.js';
import { conditionsOf } from '../../../../core/client/protocol/node-warnings.js';
import { overview } from '../../cli/overviews.js';

const SHOP = defineConditions({
  'shop-closed': { severity: 'critical', text: 'the shop is closed', remedy: 'open it' },
  'shop-stock-low': { severity: 'warning', text: '{count} of {item} are left' },
  'shop-counting': { severity: 'info', text: 'the stock is being counted' },
});
const [closed, counting] = [SHOP.raise('shop-closed'), SHOP.raise('shop-counting')];
const low = (item: string, count = 1): Condition => SHOP.raise('shop-stock-low', { item, count });

/** The overview, as a command gets it, of a node whose plugin has this status. */
function seen(section: object) {
  const plugin = { monitoring: { status: () => section } };
  const service = {
    name: 'shop',
    running: true,
    nameConflicts: [],
    engine: {},
    plugin,
    watched: (_: string, call: () => unknown) => call(),
  };
  return overview({
    plugins: pluginViews([service as never]).map((view) => PluginView.decode(PluginView.encode(view))),
  });
}
const codesOf = (section: object): string[] => conditionsOf(seen(section)).map(({ code }) => code);

describe("a plugin's conditions", () => {
  it('take values literally, and are checked by the compiler and at run time', () => {
    expect(low('$& {count}', 0).text).to.equal('0 of $& {count} are left');
    // @ts-expect-error A value is missing.
    expect(SHOP.raise('shop-stock-low', { count: 1 }).text).to.equal('1 of {item} are left');
    // @ts-expect-error The code is misspelt.
    expect(() => SHOP.raise('shop-close')).to.throw('shop-close is not declared');
    expect(() => defineConditions({ 'a b': { severity: 'info', text: 'x' } })).to.throw('"a b"; give up to 64');
    expect(() => defineConditions({ a: { severity: 'bad' as never, text: 'x' } })).to.throw('critical, warning, info');
  });

  it("are sorted among the node's own, in the JSON and in its released field", () => {
    const lastChange = { timeMs: 4_650_000, joined: [], left: [3], count: 3, departures: [] };
    const conditions = [
      { code: 'shop-closed', severity: 'critical', text: 'the shop is closed' },
      { code: 'plugin-warning', severity: 'warning', text: 'crash loop of mine' },
      { code: 'node-left', severity: 'info', text: 'node 3 (n3) left 10 s ago' },
    ];
    const data = statusData({ ...seen({ conditions: [closed], warnings: ['crash loop of mine'] }), lastChange });
    expect(data).to.deep.include({ conditions, warnings: conditions.map(({ text }) => text) });
  });

  it('keep the text that the plugin gives, whose numbers need not be node ids', () => {
    expect(conditionsOf(seen({ warnings: ['node 2 of the tree is full'] }))[0]!.text).to.equal(
      'node 2 of the tree is full',
    );
  });

  it('appear once beside their texts, and the limit drops the least severe', () => {
    expect(codesOf(withWarnings([counting, closed]))).to.deep.equal(['shop-closed', 'shop-counting']);
    const codes = codesOf({ conditions: [...Array<Condition>(60).fill(counting), closed] });
    expect([codes.length, codes[0]]).to.deep.equal([50, 'shop-closed']);
  });

  it('give a warning if they are malformed', () => {
    for (const conditions of [[{ ...closed, code: 'a"b' }], [{ ...closed, severity: 1 }], [null], ['text'], 7])
      expect(codesOf({ conditions })).to.deep.equal(['monitoring-hook-failed']);
  });

  it('give one series for each code', () => {
    const metric = NODE_METRICS.find(({ name }) => name === 'chorale_warning')!;
    expect(metric.samples({ overview: seen({ conditions: [low('tea'), low('rice')] }) } as never)).to.deep.equal([
      [{ code: 'shop-stock-low', severity: 'warning' }, 1],
    ]);
  });
});

describe('notifications of conditions', () => {
  /** Each step lasts so many polls. Without conditions, the node cannot tell. */
  function eventsOf(threshold: Threshold, ...steps: [polls: number, conditions?: Condition[]][]): string[] {
    const events: string[] = [];
    const watch = new ConditionEvents(({ name, state, cause }) => events.push(`${state}: ${cause ?? name}`), threshold);
    for (const [polls, now] of steps) for (let poll = 0; poll < polls; poll++) watch.update(now ?? [], () => !!now);
    return events;
  }

  it('report the beginning, a further case and the end, but no change of the text', () => {
    const tea = low('tea');
    expect(
      eventsOf('warning', [3, [low('tea', 2)]], [5, [tea]], [3, [tea, low('rice')]], [3, [tea]], [9, []]),
    ).to.deep.equal(['warning: 2 of tea are left', 'warning: 1 of rice are left', 'cleared: shop-stock-low']);
  });

  it('ignore a short condition, a short gap, and a node that cannot tell', () => {
    expect(eventsOf('info', [2, [closed]], [1, []], [2, [closed]], [5, []])).to.deep.equal([]);
    expect(eventsOf('info', [3, [closed]], [2, []], [3, [closed]], [9], [3, [closed]])).to.have.length(1);
  });

  it('follow the severity, and repeat no other event', () => {
    const all = [closed, low('tea'), counting, MEMBERSHIP.raise('node-absent', { nodes: 2 })];
    const counts = (['none', 'critical', 'warning', 'info'] as const).map((one) => eventsOf(one, [3, all]).length);
    expect(counts).to.deep.equal([0, 1, 2, 3]);
  });
});
