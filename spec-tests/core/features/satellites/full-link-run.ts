import { B_01_01, SA_TIME_END, type LibraryBindings, type Plugin } from 'chorale/sdk';
import { ClientHub } from '../../../../core/host/clients/client-hub.js';
import type { ClientGate } from '../../../../core/host/contract/client-transport.js';
import { connectLocally } from '../../../../core/host/clients/local-connection.js';
import { Tunnel } from '../../../../core/features/satellites/engine/tunnel.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import ckptPlugin, { CkptLibrary, CreationFlags, OpenFlags } from '../../../../plugins/ckpt/index.js';
import lckPlugin, { LckLibrary, LockMode, ResourceOpenFlags } from '../../../../plugins/lck/index.js';
import { SatelliteCluster } from './cluster.js';
import { hostOf } from './world.js';
import { range } from '../../../support/effort.js';
import { ClusterRun, type ServiceRunResult } from '../../../system/sim/cluster-run.js';

const SLOWS_ONE = 'a full link slows only the program that fills it';
const SATELLITE = 1001;
const SECTION_BYTES = 100_000;
const MAX_WAIT_MS = 1000;

/** One program on a satellite reads much more than its link carries. Another one there holds a lock and makes calls. */
export function runFullLink(seed: number): Promise<ServiceRunResult> {
  return new FullLinkRun(seed).play(SLOWS_ONE);
}

class AisParents extends SatelliteCluster {
  protected override pluginsOf(nodeId: number, clients: () => ClientGate): Plugin[] {
    return [...super.pluginsOf(nodeId, clients), ckptPlugin, lckPlugin];
  }
}

class FullLinkRun extends ClusterRun {
  protected readonly nodeIds = [1];
  protected readonly cluster;
  private readonly parents: AisParents;
  private readonly random: Random;

  constructor(seed: number) {
    super();
    this.parents = new AisParents(this.nodeIds, seed);
    this.cluster = this.parents.cluster;
    this.random = new Random(seed, 'full link');
  }

  protected async go(): Promise<void> {
    const { cluster, random } = this;
    await this.parents.formed();
    const program = this.startSatellite();
    await cluster.run(1000);
    const ckpt = await cluster.settled(new CkptLibrary(program).initialize({}, B_01_01));
    // The long id makes the requests fill the link's other direction.
    const sectionId = 'i'.repeat(4000);
    const sizes = { checkpointSize: SECTION_BYTES, maxSectionSize: SECTION_BYTES, maxSectionIdSize: sectionId.length };
    const attributes = {
      creationFlags: CreationFlags.WR_ALL_REPLICAS,
      retentionDuration: 0n,
      maxSections: 2,
      ...sizes,
    };
    const flags = OpenFlags.CREATE | OpenFlags.READ | OpenFlags.WRITE;
    const checkpoint = await cluster.settled(ckpt.checkpointOpen('C', attributes, flags, SA_TIME_END));
    await cluster.settled(checkpoint.sectionCreate({ sectionId }, new Uint8Array(SECTION_BYTES)));
    const lck = await cluster.settled(new LckLibrary(program).initialize({}, B_01_01));
    const resource = await cluster.settled(lck.resourceOpen('R', ResourceOpenFlags.RESOURCE_CREATE, SA_TIME_END));
    const { lockId } = await cluster.settled(resource.lock(LockMode.EX, 0, 0n, SA_TIME_END));

    cluster.streams.limitRate(hostOf(SATELLITE), random.between(1500, 3000));
    let isReading = true;
    const reads = Promise.all(range(0, random.between(200, 250)).map(() => checkpoint.read([{ sectionId }])));
    void reads.catch(() => undefined).then(() => (isReading = false));
    for (const end = cluster.now + 30_000; cluster.now < end; await cluster.run(200)) {
      if (!isReading) break;
      const began = cluster.now;
      await cluster.settled(resource.lockPurge());
      if (cluster.now - began > MAX_WAIT_MS) this.violate(SLOWS_ONE, `a call took ${cluster.now - began} ms`);
    }
    await cluster.settled(reads);
    await cluster.settled(lck.resourceUnlock(lockId, SA_TIME_END));
  }

  /** Returns the bindings of its programs. */
  private startSatellite(): LibraryBindings {
    const tunnel = new Tunnel();
    const { satellite } = this.parents.satellite(SATELLITE, { tunnel });
    tunnel.send = (entry) => satellite.tunnel(entry);
    const hub = new ClientHub({ synchronizing: false, canMulticast: () => true, whenRoom: () => undefined });
    hub.ready = true;
    for (const service of tunnel.services) hub.register(service);
    const { clock, entropy } = this.cluster.program(1);
    return { clock, entropy, connect: async (name) => connectLocally(hub, name, { pid: 1, uid: 0, gid: 0 }, clock) };
  }
}
