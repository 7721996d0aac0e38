import { expect } from 'chai';
import type { Discovery, OwnRole } from '../../../../../core/features/rings/backbone/discovery.js';
import { AnnouncementNetwork } from './announcement-network.js';

const NAMES = ['a', 'b', 'c', 'd', 'e', 'f'];
/** Each ring has the gateway 1, 11 and so on, and the member 2, 12 and so on. */
const GATEWAYS = NAMES.map((_, at) => 10 * at + 1);

describe('discovery among six connected rings', () => {
  let network: AnnouncementNetwork;
  let gateways: Discovery[];
  let member: Discovery;
  let role: (nodeId: number) => Partial<OwnRole>;

  /** Returns the number of datagrams that `address` sends to the gateways of other rings. */
  function run(seconds: number, address = ''): number {
    let count = 0;
    network.onSend = (_bytes, from, to) => void (count += Number(from === address && to[0] !== from[0]));
    for (let step = 0; step < 2 * seconds; step++) {
      gateways.forEach((gateway, at) => {
        const paths = { reached: [], relayed: [], stalledMs: 0 };
        const token = { nodeIds: GATEWAYS, at: network.scheduler.now };
        gateway.setRole({ isGateway: true, isConnected: true, rotationMs: 50, paths, token, ...role(GATEWAYS[at]!) });
      });
      network.run(0.5);
    }
    return count;
  }

  beforeEach(() => {
    network = new AnnouncementNetwork();
    const rings = NAMES.map((name, at) => network.ring(name, [GATEWAYS[at]!, GATEWAYS[at]! + 1]));
    gateways = rings.map(([gateway]) => gateway!);
    member = rings[0]![1]!;
    role = () => ({});
    run(20);
  });

  it('lets a member go on probing in turns while the token is late', () => {
    const token = { nodeIds: GATEWAYS, at: network.scheduler.now };
    role = () => ({ token });
    expect(run(20, 'a2')).to.be.at.most(10);
    expect(member.findings.rings).to.have.length(NAMES.length - 1);
  });

  it('announces a rotation at once only if it is the longest', () => {
    const idle = run(10, 'a1');
    let rotationMs = 10;
    role = (nodeId) => (nodeId === 1 ? { rotationMs: rotationMs++ } : {});
    expect(run(10, 'a1')).to.be.below(1.3 * idle);
    role = (nodeId) => (nodeId === 1 ? { rotationMs: 200 } : {});
    run(1.5);
    for (const { findings } of gateways.slice(1)) expect(findings.rotationMs).to.equal(200);
  });
});
