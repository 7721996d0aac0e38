import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { exposition } from '../../../core/daemon/monitoring/http/metrics/exposition.js';
import { EXPORTER_METRICS } from '../../../core/daemon/monitoring/http/metrics/exporter-metrics.js';
import type { NodeSnapshot } from '../../../core/daemon/monitoring/http/queries.js';
import type { Overview } from '../../../core/client/protocol/overview.js';
import { overview } from '../cli/overviews.js';
import { ALL_METRICS, metricsTable } from './metrics.js';

const ROOT = new URL('../../../', import.meta.url);
const textOf = (file: string): string => readFileSync(new URL(file, ROOT), 'utf8');

function picture(changes: Partial<Overview> = {}): NodeSnapshot {
  const durations = { classes: [{ seconds: 0.5, count: 2 }], count: 3, seconds: 4.5 };
  const linkFailures = [{ link: 1, nodeId: 3, count: 2 }];
  return { overview: overview(changes), durations, linkFailures, pluginMetrics: [], costMs: 1 };
}

/** Lines of one name. */
function series(name: string, changes: Partial<Overview> = {}): string[] {
  const lines = exposition(ALL_METRICS, picture(changes)).split('\n');
  return lines.filter((line) => line.startsWith(name) && !/^[a-z_]/.test(line.slice(name.length)));
}

describe('daemon: metrics', () => {
  it('are in the text format: each name once, with HELP and TYPE before its numbers', () => {
    const lines = exposition(ALL_METRICS, picture()).split('\n');
    expect(lines.pop()).to.equal('');
    let current = '';
    const seen = new Set<string>();
    for (const line of lines) {
      const [, help] = /^# HELP ([a-z_]+) \S/.exec(line) ?? [];
      if (help !== undefined) {
        expect(seen.has(help), help).to.equal(false);
        seen.add((current = help));
      } else if (line.startsWith('#')) {
        expect(line).to.match(new RegExp(`^# TYPE ${current} (counter|gauge|histogram)$`));
      } else {
        expect(line).to.match(
          new RegExp(`^${current}(_bucket|_sum|_count)?({[a-z_]+="[^"]*"(,[a-z_]+="[^"]*")*})? [-+.0-9e]+$`),
        );
      }
    }
  });

  it('have the names that Prometheus advises', () => {
    for (const { name, type } of ALL_METRICS) {
      expect(name).to.match(/^(chorale|ha_cluster_corosync|process)_[a-z_]+$/);
      expect(name.endsWith('_total'), name).to.equal(type === 'counter');
    }
  });

  it("keep users' text in its label", () => {
    const clusterName = 'a"} 1\nb\\\u202eö';
    expect(series('chorale_build_info', { clusterName })).to.deep.equal([
      'chorale_build_info{version="0.1.0",cluster="a\\"} 1\\nb\\\\\\\\xe2\\\\x80\\\\xaeö",node_id="2"} 1',
    ]);
  });

  it('count how long changes took', () => {
    expect(series('chorale_ring_change_duration_seconds')).to.deep.equal([]);
    const lines = exposition(ALL_METRICS, picture()).split('\n');
    expect(lines.filter((line) => line.startsWith('chorale_ring_change_duration_seconds'))).to.deep.equal([
      'chorale_ring_change_duration_seconds_bucket{le="0.5"} 2',
      'chorale_ring_change_duration_seconds_bucket{le="+Inf"} 3',
      'chorale_ring_change_duration_seconds_sum 4.5',
      'chorale_ring_change_duration_seconds_count 3',
    ]);
  });

  it('are those of ha_cluster_exporter for Corosync, with its labels', () => {
    const qdevice = { name: 'Qdevice', votes: 1, alive: true, castsVote: true, masterWins: false };
    const quorum = { ...overview().quorum, totalVotes: 4, expectedVotes: 4, highestExpected: 4, needed: 3, qdevice };
    const host = { used: true, mtu: 1000, latencyUs: 100 };
    const knet = { transport: 'knet', port: 5405, others: 2 };
    const links = [
      {
        ...knet,
        link: 0,
        address: '10.0.0.2',
        reached: 2,
        hosts: [1, 3].map((nodeId) => ({ ...host, nodeId, up: true })),
      },
      {
        ...knet,
        link: 1,
        address: '10.1.0.2',
        reached: 1,
        hosts: [1, 3].map((nodeId) => ({ ...host, nodeId, up: nodeId === 1 })),
      },
    ];
    const lines = exposition(EXPORTER_METRICS, picture({ quorum, links })).split('\n');
    expect(lines.filter((line) => /^h/.test(line))).to.deep.equal([
      'ha_cluster_corosync_quorate 1',
      'ha_cluster_corosync_quorum_votes{type="expected_votes"} 4',
      'ha_cluster_corosync_quorum_votes{type="highest_expected"} 4',
      'ha_cluster_corosync_quorum_votes{type="total_votes"} 4',
      'ha_cluster_corosync_quorum_votes{type="quorum"} 3',
      'ha_cluster_corosync_member_votes{node_id="1",node="n1",local="false"} 1',
      'ha_cluster_corosync_member_votes{node_id="2",node="n2",local="true"} 1',
      'ha_cluster_corosync_member_votes{node_id="3",node="n3",local="false"} 1',
      'ha_cluster_corosync_member_votes{node_id="0",node="Qdevice",local="false"} 1',
      'ha_cluster_corosync_rings{ring_id="1.9",node_id="2",number="0",address="10.0.0.2"} 1',
      'ha_cluster_corosync_rings{ring_id="1.9",node_id="2",number="1",address="10.1.0.2"} 0',
      'ha_cluster_corosync_ring_errors 1',
    ]);
  });

  it('are all in docs/reference/metrics.md', () => {
    expect(textOf('docs/reference/metrics.md')).to.contain(metricsTable());
  });

  it('are what the dashboard and the alarms ask for', () => {
    const names = new Set(ALL_METRICS.map(({ name }) => name));
    const asked = [
      textOf('packaging/grafana/dashboard.json'),
      textOf('packaging/prometheus/alerts.yml'),
      textOf('docs/reference/cluster/monitoring.md'),
    ].flatMap((text) => [...text.matchAll(/\b(?:chorale|process)_[a-z_]+\b/g)]);
    expect(asked).to.have.length.above(20);
    for (const [name] of asked) expect(names, name).to.include(name.replace(/_(bucket|sum|count)$/, ''));
  });
});
