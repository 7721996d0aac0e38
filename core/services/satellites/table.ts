import { isNewer } from '../../satellites/server/messages.js';
import type { LinkName } from '../../satellites/server/messages.js';
import type { SatelliteRecord, SpeechRecord } from '../../protocol/satellites.proto.js';
import { isAfter } from '../../relay/place.js';
import { Speeches } from './speeches.js';

/** Of a satellite that has to begin anew: none of its own can go on as this one. */
const NO_RUN = 0;

type Attached = Omit<SatelliteRecord, 'attached'>;

/** One side of a partition, or of those who met. */
export interface TableSide {
  readonly nodes: readonly number[];
  readonly state: SatelliteTable;
}

/** The satellites of a cluster, the same on all ring nodes. Of several links of a satellite the newest counts. */
export class SatelliteTable {
  readonly satellites = new Map<number, SatelliteRecord>();
  readonly speeches = new Speeches();
  /** Names the next time that something is waited for. */
  stamp = 0;

  /** A parent has a new link. False: a newer one is known. */
  attach(record: Attached): boolean {
    const known = this.satellites.get(record.nodeId);
    if (known !== undefined && !isNewer(record, known)) return false;
    this.satellites.set(record.nodeId, { ...record, attached: true });
    return true;
  }

  /** The link is lost. False: it is not the one that counts. */
  detach(link: LinkName, sinceMs: number): boolean {
    const known = this.satellites.get(link.nodeId);
    if (known?.attached !== true || known.run !== link.run || known.link !== link.link) return false;
    this.satellites.set(link.nodeId, { ...known, attached: false, sinceMs });
    return true;
  }

  /** These ring nodes are all there are: links to others are lost. Gives the satellites that had them. */
  keepParents(nodes: ReadonlySet<number>, sinceMs: number): number[] {
    const lost = [...this.satellites.values()].filter(({ attached, parent }) => attached && !nodes.has(parent));
    for (const record of lost) this.detach(record, sinceMs);
    return lost.map(({ nodeId }) => nodeId);
  }

  /** The satellites that can go on, and of which more has been heard than another table knows. */
  unheardBy({ speeches }: SatelliteTable): number[] {
    const more = this.speeches.of(({ nodeId, run, taken }) => {
      const known = speeches.get(nodeId);
      return this.satellites.get(nodeId)?.run === run && isAfter(taken, known?.run === run ? known.taken : 0);
    });
    return more.map(({ nodeId }) => nodeId);
  }

  /**
   * One table from those of several sides: of each satellite the newest link, which is lost if no side with its parent says otherwise. One
   * that a side has given up already is waited for again if another has not: that side may have heard it later.
   */
  static merged(sides: readonly TableSide[]): SatelliteTable {
    const table = new SatelliteTable();
    table.stamp = Math.max(...sides.map(({ state }) => state.stamp));
    for (const { nodes, state } of sides) {
      for (const record of state.satellites.values()) {
        const attached = record.attached && nodes.includes(record.parent);
        const known = table.satellites.get(record.nodeId);
        if (known !== undefined && !isNewer(record, known) && !(attached && !isNewer(known, record))) continue;
        table.satellites.set(record.nodeId, { ...record, attached });
        const speech = state.speeches.get(record.nodeId);
        if (speech !== undefined) table.speeches.all.set(record.nodeId, speech);
      }
    }
    for (const { state } of sides) {
      for (const speech of state.speeches.all.values()) table.compare(speech, !state.satellites.has(speech.nodeId));
    }
    return table;
  }

  /**
   * What a side has heard of a satellite, which the side that its link was taken from may not have. The satellite would say that again, and
   * has not got what that side went through: so no run that there was goes on. Nor does that of one without a parent that a side has given
   * up: at a parent of that side it would find that its processes have left.
   */
  private compare(heard: SpeechRecord, isGivenUp: boolean): void {
    const { nodeId, run, taken } = heard;
    const known = this.speeches.get(nodeId);
    const record = this.satellites.get(nodeId);
    const isMore = known === undefined || run > known.run || (run === known.run && isAfter(taken, known.taken));
    const isLost = isGivenUp && record?.run === run && !record.attached;
    if (!(isMore || isLost) || (record !== undefined && record.run !== run && record.run !== NO_RUN)) return;
    this.speeches.all.set(nodeId, { ...(isMore ? heard : known), speaker: 0, speakerLife: 0 });
    if (record !== undefined) this.satellites.set(nodeId, { ...record, run: NO_RUN, link: 0, attached: false });
  }
}
