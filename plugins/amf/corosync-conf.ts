import type { ClusterView, DirectivePath } from 'chorale/sdk/engine';
import type { CmapEngine } from 'chorale/sdk/internal';

const VERSION: DirectivePath = 'totem.config_version';
const RECORDER: DirectivePath = 'system.flight_recorder';

/** The corosync.conf that the daemon runs. AMF also runs on a node without cmap, so it cannot require `tokens.Configuration`. */
export class CorosyncConf {
  constructor(
    private readonly cluster: ClusterView | undefined,
    private readonly cmap: () => CmapEngine | undefined,
  ) {}

  /** The node has cmap, so a reload or a push can change these values. */
  get canChange(): boolean {
    return this.cmap() !== undefined;
  }

  /** The names of the cluster's nodes, by id. */
  get nodelist(): Map<number, string> {
    const names = new Map([...(this.cluster?.rules().votes.keys() ?? [])].map((id) => [id, '']));
    const map = this.cmap()?.map;
    for (let at = 0; map !== undefined; at++) {
      const node = `nodelist.node.${at}`;
      const id = map.u32(`${node}.nodeid`);
      if (id === undefined) break;
      names.set(id, map.string(`${node}.name`) ?? map.string(`${node}.ring0_addr`) ?? '');
    }
    return names;
  }

  /** 0 if the file has none. */
  get version(): bigint {
    return this.cmap()?.map.u64(VERSION) ?? 0n;
  }

  get isRecording(): boolean {
    return (this.cmap()?.map.string(RECORDER) ?? 'no') !== 'no';
  }
}
