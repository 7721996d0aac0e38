import { deepEqual, equal, ok, rejects } from 'node:assert/strict';
import { CsError, requestMessage, responseBody, type Plugin } from 'chorale/sdk';
import { SessionClient } from 'chorale/sdk/sessions';
import { silentLogger } from '../../../../core/base/logger.js';
import { openEvs, type EvsClient, type EvsEvent } from '../../../../core/services/evs/client/index.js';
import { ClientHub } from '../../../../core/host/clients/client-hub.js';
import type { ClientGate } from '../../../../core/host/contract/client-transport.js';
import { connectLocally } from '../../../../core/host/clients/local-connection.js';
import { SERVICE_BY_NAME } from '../../../../core/client/protocol/sessions.js';
import { SERVICES_KEY } from '../../../../core/features/satellites/engine/forwarded-services.js';
import { SatelliteEvs } from '../../../../core/features/satellites/engine/satellite-evs.js';
import { Tunnel } from '../../../../core/features/satellites/engine/tunnel.js';
import type { KeyChange } from '../../../../core/features/satellites/link/entries.js';
import type { Satellite } from '../../../../core/features/satellites/satellite/satellite.js';
import { evsPlugin } from '../../../../core/services/evs/index.js';
import { SimulatedProgram } from '../../../../core/sdk/testing/program.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import sequencePlugin, { Operations } from '../../../../examples/sequence/index.js';
import { SatelliteCluster } from './cluster.js';
import { NEXT_SERIAL, Probe, Tags, openHandle, probePlugin, serialPlugin, tagsPlugin } from './user-plugins.js';
import { range } from '../../../support/effort.js';
import { ClusterRun, type ServiceRunResult } from '../../../system/sim/cluster-run.js';

const SATELLITE = 1001;

class Parents extends SatelliteCluster {
  protected override readonly hasEvs = true;

  protected override pluginsOf(nodeId: number, clients: () => ClientGate): Plugin[] {
    const own = [tagsPlugin(), serialPlugin(), sequencePlugin, probePlugin()];
    return [
      ...super.pluginsOf(nodeId, clients),
      evsPlugin(),
      ...own,
      probePlugin(62, 'machine', { servesSatellites: false }),
    ];
  }
}

class ForwardingRun extends ClusterRun {
  readonly nodeIds = [1, 2, 3];
  readonly cluster;
  readonly random: Random;
  readonly tunnel = new Tunnel();
  readonly hub = new ClientHub({ synchronizing: false, canMulticast: () => true, whenRoom: () => undefined });
  /** It runs on the satellite. */
  readonly program: SimulatedProgram;
  private readonly parents: Parents;
  satellite: Satellite | undefined;

  constructor(
    seed: number,
    private readonly scenario: (run: ForwardingRun) => Promise<void>,
  ) {
    super();
    this.parents = new Parents(this.nodeIds, seed);
    this.cluster = this.parents.cluster;
    this.random = new Random(seed, 'forwarding');
    const { clock, entropy } = this.cluster.program(1);
    const open = (name: string) => connectLocally(this.hub, name, { pid: 1, uid: 0, gid: 0 }, clock);
    this.program = new SimulatedProgram(open, clock, entropy);
  }

  get parent(): number {
    return this.satellite!.linkStatus.parent;
  }

  async probe(service: string, id: number = Probe.WHERE): Promise<string> {
    const connection = await this.program.connect(service);
    const response = await this.cluster.settled(connection.request(requestMessage(id)));
    return new TextDecoder().decode(responseBody(response, 'probe'));
  }

  async evsMember(program: SimulatedProgram): Promise<{ evs: EvsClient; events: EvsEvent[] }> {
    const evs = await this.cluster.settled(openEvs(program));
    const events: EvsEvent[] = [];
    const read = async (): Promise<void> => {
      for await (const event of evs.events()) events.push(event);
    };
    read().catch(() => undefined);
    await this.cluster.settled(evs.join('g'));
    return { evs, events };
  }

  protected async go(): Promise<void> {
    const { tunnel, hub } = this;
    await this.parents.formed();
    hub.ready = true;
    tunnel.offerOn(hub, () => undefined);
    const keys = (news: readonly KeyChange[]): void => {
      const value = news.find(({ key }) => key === SERVICES_KEY)?.value;
      if (value !== undefined) tunnel.announced(new TextDecoder().decode(value.subarray(0, -1)));
    };
    const listener = { keys, cluster: () => undefined, moved: () => undefined };
    const { satellite, cpg } = this.parents.satellite(SATELLITE, { tunnel, listener });
    this.satellite = satellite;
    tunnel.evs = new SatelliteEvs(cpg, silentLogger, () => tunnel.checkCurrent());
    tunnel.send = (entry) => this.satellite!.tunnel(entry);
    await this.cluster.run(1000);
    await this.scenario(this);
  }
}

/** The promises for plugins on satellites. Each throws if it is broken. */
export const FORWARDING: Readonly<Record<string, (run: ForwardingRun) => Promise<void>>> = {
  async "every kind of engine serves the ring's state on a satellite, through a change of parent"(run) {
    const { cluster, program, random, parent } = run;
    const others = run.nodeIds.filter((node) => node !== parent);
    const ring = cluster.program(others[0]!);
    const next = (from: SimulatedProgram) =>
      cluster.settled(openHandle('sequence', from).then((one) => one.perform(Operations.next, {})));
    const add = (from: SimulatedProgram, tag: string) =>
      cluster.settled(openHandle('tags', from).then((one) => one.perform(Tags.add, { tag })));
    deepEqual(
      [await next(ring), await next(program), await add(ring, 'a'), await add(program, 'b')],
      [1, 2, ['a'], ['a', 'b']],
    );
    const old = await cluster.settled(openHandle('tags', program));
    const lowLevel = await program.connect('probe');
    const serial = new SessionClient('serial', program);
    await cluster.settled(serial.open());
    ok(run.hub.hasSessions('serial') && !run.hub.hasSessions('tags'));
    const serials = (async () => {
      for (let expected = 1; expected <= 20; expected++) equal(await serial.call(NEXT_SERIAL, {}), expected);
    })();
    await cluster.run(random.between(0, 20));
    cluster.crash(parent);
    await cluster.settled(serials);
    await cluster.until(() => run.parent !== parent, 'the next parent');
    await cluster.run(3000);
    deepEqual(await cluster.settled(old.perform(Tags.list, {})), ['a', 'b']);
    await rejects(cluster.settled(lowLevel.request(requestMessage(Probe.WHERE))), /ERR_LIBRARY/);
    deepEqual([await next(program), await add(program, 'c')], [3, ['a', 'b', 'c']]);
    equal(await run.probe('probe'), `${run.parent} ${SATELLITE}`);
  },

  async 'a connection moves to the next parent, unless the engine has kept something for it'(run) {
    const { cluster, program, parent } = run;
    const open = (service: string) => cluster.settled(openHandle(service, program));
    const [numbers, owner] = [await open('sequence'), await open('tags')];
    await cluster.settled(
      Promise.all([
        numbers.perform(Operations.next, {}),
        numbers.perform(Operations.last, {}),
        owner.perform(Tags.addOwner, {}),
      ]),
    );
    cluster.crash(parent);
    await rejects(cluster.settled(numbers.perform(Operations.next, {})), /ERR_TIMEOUT.*may still take effect/);
    equal(await cluster.settled(numbers.perform(Operations.next, {})), 2);
    await rejects(cluster.settled(owner.perform(Tags.list, {})), /ERR_LIBRARY/);
    cluster.start(parent);
    await cluster.formed(...run.nodeIds);
    await cluster.run(1000);
    await cluster.leave(run.parent);
    await cluster.run(100);
    equal(await cluster.settled(numbers.perform(Operations.next, {})), 3);
  },

  async 'an EVS client gets the events of a ring node, once each, through a change of parent'(run) {
    const { cluster, random, parent } = run;
    const members = [await run.evsMember(cluster.program(1 + (parent % 3))), await run.evsMember(run.program)];
    const crashesAt = random.between(5, 15);
    for (let number = 0; number < 20; number++) {
      for (const { evs } of members) await cluster.settled(evs.mcastJoined(`${number}`, { safe: random.chance(0.3) }));
      await cluster.run(random.logUniform(0.05, 5));
      if (number === crashesAt) cluster.crash(parent);
    }
    await cluster.until(() => members.every(({ events }) => events.length >= 43), 'all events', 20_000);
    cluster.start(parent);
    await cluster.formed(...run.nodeIds);
    await cluster.run(500);
    const [onRing, onSatellite] = members.map(({ events }) => events);
    // The first configuration differs in `joined`, because each node came from a ring of its own.
    for (const at of range(1, onRing!.length))
      deepEqual(onSatellite![at], onRing![at], `event ${at}: ${JSON.stringify([onSatellite![at], onRing![at]])}`);
    const own = onRing!.flatMap((one) =>
      one.kind === 'message' && one.nodeId === SATELLITE ? Number(new TextDecoder().decode(one.data)) : [],
    );
    deepEqual(own, range(0, 20));
  },

  async 'an EVS client that would miss events is disconnected'(run) {
    const { evs } = await run.evsMember(run.program);
    run.satellite!['restart']('it was declared gone');
    await rejects(run.cluster.settled(evs.membership()), /ERR_LIBRARY/);
    await run.cluster.run(2000);
    const next = await run.evsMember(run.program);
    // A member without the service ignores the messages that satellites send to groups.
    run.cluster.node(1 + (run.parent % 3)).host.unload('satellites');
    run.cluster.node(run.parent).host.restart('probe');
    await run.cluster.run(2000);
    await rejects(run.cluster.settled(next.evs.membership()), /ERR_LIBRARY/);
    const tunnelled = await run.evsMember(run.program);
    equal((await run.cluster.settled(tunnelled.evs.membership())).localNode, run.parent);
  },

  async 'a satellite offers the services that its parent forwards now, and no others'(run) {
    const { host } = run.cluster.node(run.parent);
    for (const name of ['machine', 'cmap', 'late']) await rejects(run.probe(name), /NOT_SUPPORTED/);
    host.load([{ plugin: probePlugin(63, 'late') }]);
    await run.cluster.run(1000);
    await run.probe('late');
    host.unload('late');
    await run.cluster.run(1000);
    ok(!run.hub.serviceNames.includes('late'));
  },

  async 'a program is told to try again while the services of the parent are unknown'(run) {
    run.tunnel.parentLost();
    for (const name of ['probe', 'late']) await rejects(run.probe(name), /TRY_AGAIN/);
    run.tunnel.announced(undefined);
    await rejects(run.probe('probe'), /NOT_SUPPORTED/);
    ok(run.hub.serviceNames.includes('lck'));
  },

  async 'the client of a defined service reaches no other engine'({ cluster, program }) {
    const connection = await program.connect(SERVICE_BY_NAME);
    connection.send(requestMessage(0, new TextEncoder().encode('probe')));
    await rejects(cluster.settled(connection.request(requestMessage(Probe.WHERE))), /no service "probe"/);
  },

  async 'an output that is too long fails only its client'(run) {
    await rejects(run.probe('probe', Probe.LONG_RESPONSE), /TOO_BIG/);
    await rejects(run.probe('probe', Probe.LONG_EVENT), /too long for a client/);
    await run.probe('probe');
  },

  async 'the last EVS messages of a program on a satellite are delivered'({ cluster, program, parent, tunnel }) {
    tunnel.announced('evs');
    const sender = await cluster.settled(openEvs(program));
    const { host, hub } = cluster.node(parent);
    // The parent holds the requests until the program has gone.
    Object.assign(hub.room, { synchronizing: true });
    for (let sent = 0; sent < 10; sent++) await cluster.settled(sender.mcastGroups(['g'], 'text'));
    await cluster.run(10);
    program.kill();
    await cluster.run(100);
    Object.assign(hub.room, { synchronizing: false });
    await cluster.run(1000);
    const { delivered, clients } = host.service('evs')!.dump() as Record<string, number>;
    deepEqual([delivered, clients], [10, 0]);
  },

  async "a satellite's planned stop waits for an engine with clientLeaving"(run) {
    let isDone = false;
    const ends: (() => void)[] = [];
    const plugin = probePlugin(63, 'late', {
      clientLeaving: (client) => ends.push(() => client.end!(new CsError('ERR_LIBRARY', 'its satellite stops'))),
    });
    run.cluster.node(run.parent).host.load([{ plugin }]);
    await run.cluster.run(1000);
    await run.probe('late');
    run.tunnel.handOver(() => (isDone = true));
    await run.cluster.run(100);
    deepEqual([isDone, ends.length], [false, 1]);
    ends[0]!();
    await run.cluster.until(() => isDone, 'the handover', 1000);
  },
};

export function runForwarding(seed: number, [property]: readonly string[]): Promise<ServiceRunResult> {
  return new ForwardingRun(seed, FORWARDING[property!]!).play(property!);
}
