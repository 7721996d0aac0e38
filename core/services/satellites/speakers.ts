import type { Logger } from '../../base/logger.js';
import type { LinkName, ServerOrder } from '../../satellites/server/messages.js';
import type { Participant } from '../../replication/state-transfer.js';
import type { SatelliteGroups } from './groups.js';
import type { Speaker } from './speeches.js';
import type { SatelliteTable } from './table.js';

export interface SpeakersOptions {
  readonly nodeId: number;
  readonly log: Logger;
  readonly groups: SatelliteGroups;
  readonly table: () => SatelliteTable;
  readonly participants: () => ReadonlyMap<number, Participant>;
  /** Orders that this node has said all for a link. */
  readonly finish: (link: LinkName) => void;
  /** Orders that a node that spoke is gone. */
  readonly silence: (speaker: Speaker) => void;
  readonly tell: (order: ServerOrder) => void;
}

/** Passes the word for each satellite from one ring node to the next. All but `opened` is the same on all of them. */
export class Speakers {
  /** Satellites that this node speaks for, and that cannot be heard by all members yet. */
  private readonly unheard = new Set<number>();
  /** The ring has lost quorum, and satellites may be about to go on where there is some: they would never hear what is said for them here. */
  private isHeld = false;

  constructor(private readonly options: SpeakersOptions) {}

  /** A node has a newer link to a satellite than any before. */
  attached(link: LinkName, node: number): void {
    const { nodeId, finish } = this.options;
    if (this.take(link, node)) return this.opened(link.nodeId);
    const present = this.speeches.get(link.nodeId);
    if (present?.speaker === nodeId) finish({ nodeId: link.nodeId, run: present.run, link: present.link });
  }

  /** A node has said all that it will say for a link. */
  finished(link: LinkName, node: number): void {
    if (this.speeches.release(link, node)) this.pass(link.nodeId);
  }

  /** A speaker is gone, and what it had begun is taken back. */
  silenced(speaker: Speaker): void {
    for (const nodeId of this.speeches.silence(speaker)) this.pass(nodeId);
  }

  /** The engine of a node has ended, which had said what it had to say. */
  stopped(node: number): void {
    const speech = this.speeches.of(({ speaker }) => speaker === node)[0];
    if (speech !== undefined) this.silenced(speech);
  }

  /** The services agree on a new ring, to which some may have come from elsewhere. */
  activated(isQuorate: boolean, haveJoined: boolean): void {
    const { groups, participants, silence, table, nodeId } = this.options;
    const wasHeld = this.isHeld;
    this.isHeld = !isQuorate;
    // Who has joined may have heard what is queued here from others, or the half of another message in the same name. Corosync's nodes
    // would take the one for new, and lose the other.
    if (haveJoined || !isQuorate) groups.close();
    const lost = this.speeches.of(
      ({ speaker, speakerLife }) => speaker !== 0 && participants().get(speaker)?.run !== speakerLife,
    );
    const speakers = new Map(lost.map((speech) => [`${speech.speaker} ${speech.speakerLife}`, speech]));
    if ([...participants().keys()][0] === nodeId) for (const speaker of speakers.values()) silence(speaker);
    this.releaseOldLinks();
    for (const satellite of table().satellites.keys()) this.pass(satellite);
    for (const satellite of [...this.unheard]) this.opened(satellite);
    if (haveJoined || wasHeld) this.openAll();
  }

  /** The satellites that are here stay. */
  settled(): void {
    if (!this.isHeld) return;
    this.isHeld = false;
    this.openAll();
  }

  /**
   * A merge may take the table of a side that never got this node's release of a link. The satellite's new parent would wait for that
   * release forever, so this node repeats it.
   */
  private releaseOldLinks(): void {
    const { table, finish } = this.options;
    for (const { nodeId, run, link } of this.speeches.of(({ speaker }) => speaker === this.options.nodeId)) {
      const current = table().satellites.get(nodeId);
      if (current !== undefined && (current.run !== run || current.link !== link)) finish({ nodeId, run, link });
    }
  }

  private openAll(): void {
    for (const { nodeId } of this.speeches.of(({ speaker }) => speaker === this.options.nodeId)) this.opened(nodeId);
  }

  private get speeches(): SatelliteTable['speeches'] {
    return this.options.table().speeches;
  }

  /** The parent of a satellite speaks for it, if nobody does. */
  private pass(satellite: number): void {
    const record = this.options.table().satellites.get(satellite);
    if (record?.attached === true && this.take(record, record.parent)) this.opened(satellite);
  }

  private take(link: LinkName, node: number): boolean {
    const { participants, groups, nodeId } = this.options;
    const life = participants().get(node)?.run;
    if (life === undefined || !this.speeches.take(link, { speaker: node, speakerLife: life })) return false;
    // Nothing of this run is in the order: what is known to be on the satellite was there before it, and some may hear of that only now.
    if (node === nodeId && this.speeches.get(link.nodeId)!.taken === 0) groups.bury(link.nodeId);
    return true;
  }

  /** If this node speaks for the satellite from now on, it is told to go on. */
  private opened(satellite: number): void {
    const { nodeId, tell, log } = this.options;
    const speech = this.speeches.get(satellite);
    this.unheard.delete(satellite);
    if (speech?.speaker !== nodeId || this.isHeld) return;
    const deaf = this.options.groups.deafMembers;
    if (deaf.length === 0) {
      const { run, link, taken } = speech;
      const opening = this.options.groups.open(satellite);
      return tell({ kind: 'taken', link: { nodeId: satellite, run, link }, number: taken, opening });
    }
    if (this.unheard.size === 0) {
      const why = 'runs an older version, or has no section "satellites" in its corosync.conf';
      log.log('warning', `node ${deaf.join(', ')} ${why}: until that is mended satellites can say nothing to groups`);
    }
    this.unheard.add(satellite);
  }
}
