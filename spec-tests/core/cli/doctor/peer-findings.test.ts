import { expect } from 'chai';
import { peersFindings } from '../../../../core/cli/doctor/peer-findings.js';
import type { PeerSurvey, Surveyor } from '../../../../core/cli/doctor/survey.js';
import { overview } from '../overviews.js';

/** The problems that node 2 finds with node 3. */
function problems(transport: string, isMember: boolean, link: object, waiting: number[] = []): string {
  const nodes = waiting.map((nodeId) => ({ nodeId, stalled: 0, slow: false, waitMs: 5000, roundTripMs: 0 }));
  const surveyor = {
    config: { totem: { transport, tokenMs: 3000 }, nodes: [] },
    overview: overview({ health: { paths: [], nodes, backoffs: [] } }),
  };
  const links = [{ address: '10.0.0.3', port: 5405, echo: 'silent', udp: 'silent', tcp: 'chorale', ...link }];
  const peer = { node: { nodeId: 3 }, isMember, links };
  return peersFindings(surveyor as unknown as Surveyor, [peer as unknown as PeerSurvey])
    .filter(({ status }) => status === 'problem')
    .map(({ text }) => text)
    .join('\n');
}

describe("the doctor's findings about a peer", () => {
  it('blame the path, not the host, if a member does not answer', () => {
    const silent = { tcp: 'silent', view: { up: false } };
    expect(problems('knet', true, silent)).to.contain('the path is broken');
    expect(problems('knet', false, silent)).to.contain('the host is down');
  });

  it('blame a firewall for refused ports if its heartbeats arrive', () => {
    const refused = { tcp: 'refused', udp: 'refused', view: { up: false } };
    expect(problems('knet', false, refused)).to.contain('nothing listens');
    expect(problems('knet', false, { ...refused, view: { up: false, heard: true } })).to.contain('by a firewall');
  });

  for (const [transport, link, text] of [
    ['knet', { view: { up: true, latencyUs: 100 } }, 'is not on the ring'],
    ['udpu', {}, 'are dropped'],
  ] as const) {
    it(`blame neither settings nor a firewall while either node waits, on ${transport}`, () => {
      for (const waiting of [2, 3]) expect(problems(transport, false, link, [waiting])).to.equal('');
      expect(problems(transport, false, link, [1])).to.contain(text);
    });
  }
});
