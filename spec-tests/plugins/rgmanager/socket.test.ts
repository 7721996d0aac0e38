import { expect } from 'chai';
import { silentLogger } from 'chorale/sdk';
import { SimulatedSockets } from 'chorale/testing';
import { monitoring } from '../../../plugins/rgmanager/monitoring.js';
import { ToolServer } from '../../../plugins/rgmanager/socket/server.js';
import type { ManagerEngine } from '../../../plugins/rgmanager/engine.js';
import { EngineUser } from '../../core/daemon/engine-user.js';
import { ManagerCluster, domain, service } from './cluster.js';
import { ACTION, replies, request } from './tool-messages.js';

const [SUCCESS, FAIL, STATUS, STATUS_NODE, LOCK, UNLOCK, QUERY_LOCK] = [0, 1, 4, 12, 19, 20, 21];
const [DISABLE, ENABLE, RELOCATE, FREEZE] = [5, 11, 13, 23];
const NOBODY = 65534;

describe("the resource manager's socket and monitoring", () => {
  let hosts: ManagerCluster;
  let sockets: SimulatedSockets;
  let manager: ManagerEngine;
  beforeEach(async () => {
    hosts = new ManagerCluster({ rm: [domain({ ordered: '1' }, 1, 2, 3), service('web', { domain: 'd' })] });
    hosts.start(1, 2, 3);
    await hosts.reaches('web', 'started', 1, 3);
    await hosts.settle();
    sockets = new SimulatedSockets();
    manager = hosts.engine(3);
    new ToolServer(sockets.capability(new EngineUser()), '/socket', manager, { log: silentLogger, userId: 0 });
  });

  /** Sends the bytes one at a time. */
  async function ask(bytes: Uint8Array, uid = 0): Promise<(string | number)[][]> {
    const connection = sockets.connect('/socket', uid);
    for (const byte of bytes) connection.write(Uint8Array.of(byte));
    await hosts.cluster.until(() => connection.received.length > 0 || !connection.open, 'a reply');
    return replies(Buffer.concat(connection.received));
  }
  const act = (action: number, more = {}, uid = 0) =>
    ask(request(ACTION, { action, service: 'service:web', ...more }), uid);

  it('carries out actions, and lists services and nodes', async () => {
    expect(await act(RELOCATE, { nodeId: 2 })).to.deep.equal([['service:web', 0, 2]]);
    expect(await act(FREEZE)).to.deep.equal([['service:web', 0, 2]]);
    const seconds = Math.floor(manager.status.services[0]!.lastTransitionMs / 1000);
    expect(await ask(request(STATUS), NOBODY)).to.deep.equal([
      ['service:web', 112, 2, 1, 0, seconds, 1],
      [SUCCESS, 0],
    ]);
    expect(await ask(request(STATUS_NODE))).to.deep.equal([...[1, 2, 3].map((id) => [STATUS_NODE, id]), [SUCCESS, 0]]);
    expect(await act(RELOCATE)).to.deep.equal([['service:web', -11, 2]]);
    expect(await act(ENABLE, { service: 'service:none' })).to.deep.equal([['service:none', -4, 0]]);
    expect(await ask(request(LOCK))).to.deep.equal([[SUCCESS, 0]]);
    expect(await ask(request(QUERY_LOCK), NOBODY)).to.deep.equal([[LOCK, 0]]);
  });

  it('enables a service on the local node, and with -F by its domain', async () => {
    await act(DISABLE);
    expect(await act(ENABLE)).to.deep.equal([['service:web', 0, 3]]);
    await act(DISABLE);
    expect(await act(ENABLE, { argument: 1 })).to.deep.equal([['service:web', 0, 1]]);
  });

  it('changes nothing for other users or for bad input, and limits their connections', async () => {
    expect(await act(DISABLE, {}, NOBODY)).to.deep.equal([[FAIL, -18]]);
    for (const command of [LOCK, UNLOCK]) expect(await ask(request(command), NOBODY)).to.deep.equal([[FAIL, -18]]);
    expect(await act(999)).to.deep.equal([[FAIL, -8]]);
    expect(await ask(Buffer.from('GET / HTTP/1.1\r\n'))).to.deep.equal([]);
    expect([manager.status.locked, hosts.status('web')!.state]).to.deep.equal([false, 'started']);
    const idle = Array.from({ length: 100 }, () => sockets.connect('/socket', NOBODY));
    expect(idle.filter(({ open }) => open)).to.have.length(64);
  });

  it('shows no states without quorum', async () => {
    hosts.cluster.partition([1, 2], [3]);
    await hosts.cluster.until(() => !manager.status.quorate, 'no quorum');
    expect(await ask(request(STATUS))).to.deep.equal([[FAIL, -9]]);
  });

  it('reports a failover in the status and the metrics, and with the same notification on each node', async () => {
    hosts.powerOff(1);
    await hosts.reaches('web', 'started', 2, 3);
    await hosts.reaches('web', 'started', 2, 2);
    const [second, third] = [2, 3].map((id) => monitoring.status!(hosts.engine(id)));
    expect(third!.fields).to.deep.equal({ 'service:web': 'started on n2' });
    expect(third!.events!.at(-1)).to.include({ state: 'started', nodeId: 2, id: second!.events!.at(-1)!.id });
    const samples = monitoring.metrics!.find(({ name }) => name === 'service_state')!.samples(manager);
    expect(samples).to.deep.equal([[{ service: 'service:web', state: 'started', owner: 'n2' }, 1]]);
  });
});
