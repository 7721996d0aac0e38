import type { FabricPort } from 'chorale/sdk/internal';
import type { OwnPortStatus } from '../agents/fabric.js';
import type { Continuity } from '../node/continuity.js';

/** The events that may have closed a port. */
interface Doubt {
  /** The gravest change of the ring or of quorum since the last status. While there is one, a status is due. */
  readonly change?: Continuity | undefined;
  /** The node has been without quorum since the port was last known to be open. */
  readonly hasLostQuorum?: boolean;
  /** The domain has recorded a fencing of the node since then. */
  readonly wasFenced?: boolean;
  /** The last status since that record was `on`. An error does not refute that, so the node's work may still write. */
  readonly wasFoundOpen?: boolean;
}

/**
 * Whether the node has run the action `on`. Agents such as fence_scsi need it after each start, whatever their status.
 *
 * - `done`: it has, or it has no ports.
 * - `due`: a fencing may have closed the port, so `on` waits until the port is found open or the node has no work.
 * - `added`: a reload has added the port to a quorate node. No fencing has closed it, so `on` may run beside the work.
 */
type Opening = 'done' | 'due' | 'added';

/**
 * The knowledge of a node about its own fabric ports. The node takes work only if `opening` is `done`. `after` has a function for
 * each event; `close` leads to `fenced` if the domain has recorded a fencing that no status contradicts, and otherwise to `closed`.
 *
 * | from | event | to |
 * | --- | --- | --- |
 * | any | `noLines` | none |
 * | unread, none, open | `newLines`, added to a node that no fencing can have hit | open |
 * | unread, none, open | `newLines` otherwise | checking |
 * | open | `change`, unless a majority has stayed together | checking |
 * | checking | `lateStatus` | unknown after a `broken` change, otherwise open |
 * | checking | `failedUnfencing` | unknown |
 * | any with ports | `status` is `on` | closed if work runs in spite of a recorded fencing, otherwise open |
 * | any with ports | `status` is `off` | `close` |
 * | any with ports | `status` is `none` | open |
 * | open, checking | `status` is `error` or `unsupported`, and no change was `broken` | open |
 * | any with ports | `status` is `error` otherwise | `close` if the port was closed or a fencing is recorded, otherwise unknown |
 * | any with ports | `status` is `unsupported` otherwise | open for work that has kept quorum and was not fenced, otherwise `close` |
 * | unknown | `presumption`: this ring has fenced all absent nodes | open |
 * | any with ports | `unfencing` | open |
 */
export type PortState = Phase & { readonly doubt: Doubt };

type Phase =
  /** The agents have not told yet whether the node has ports. */
  | { readonly kind: 'unread'; readonly opening: Opening }
  /** The node has no ports. If its unfence lines have an error, `opening` stays `due`, so that it takes no work. */
  | { readonly kind: 'none'; readonly opening: 'done' | 'due' }
  /** No other ring can have closed the port since its last status. */
  | { readonly kind: 'open'; readonly opening: Opening }
  /** The port may be closed, and the ring waits for its status. */
  | { readonly kind: 'checking'; readonly opening: Opening }
  /** The port may be closed, and the device gives no status. The node keeps its work, and the ring no longer waits. */
  | { readonly kind: 'unknown'; readonly opening: Opening }
  /** The node is no member, and stops its work. The port is off without a record of a fencing, or open in spite of one. */
  | { readonly kind: 'closed'; readonly opening: 'due' }
  /** The domain has recorded a fencing, and the port does not contradict it. So the others need not wait until the work has stopped. */
  | { readonly kind: 'fenced'; readonly opening: 'due' };

/** The rest of the node at the time of a status. `isIdle` and `isActive` are those of `OwnWork`. */
interface NodeFacts {
  readonly isMember: boolean;
  readonly isIdle: boolean;
  readonly isActive: boolean;
}

interface StatusOutcome {
  readonly next: PortState;
  /** `repeat` and `retry`: ask again, after a long or a short pause. `resign`: the node's membership ends. */
  readonly effect?: 'repeat' | 'retry' | 'resign';
}

export const hasPorts = ({ kind }: PortState): boolean => kind !== 'unread' && kind !== 'none';
export const isClosed = ({ kind }: PortState): boolean => kind === 'closed' || kind === 'fenced';

export function fabricPortOf({ kind }: PortState): FabricPort {
  if (kind === 'unread') return 'checking';
  return kind === 'none' ? 'open' : kind;
}

const open = (opening: Opening): PortState => ({ kind: 'open', opening, doubt: {} });

/** The port was open, and no change since then has given another node a reason to close it. */
function hasStayedOpen({ kind, doubt }: PortState): boolean {
  return (kind === 'open' || kind === 'checking') && doubt.change !== 'broken';
}

function close({ doubt }: PortState, wasFoundOpen = doubt.wasFoundOpen === true): StatusOutcome {
  const kind = doubt.wasFenced && !wasFoundOpen ? 'fenced' : 'closed';
  return { next: { kind, opening: 'due', doubt: { ...doubt, change: undefined, wasFoundOpen } }, effect: 'resign' };
}

function gravestOf(earlier: Continuity | undefined, later: Continuity): Continuity {
  return (['broken', 'orderly'] as const).find((one) => one === earlier || one === later) ?? 'majority';
}

/** All transitions of `PortState`, by event. */
export const after = {
  /** `isAdded`: a reload has loaded the service into a quorate node. */
  start(isAdded: boolean): PortState {
    return { kind: 'unread', opening: isAdded ? 'added' : 'due', doubt: { change: 'broken' } };
  },

  /** The configuration gives the node no ports. */
  noLines(hasError: boolean): PortState {
    return { kind: 'none', opening: hasError ? 'due' : 'done', doubt: {} };
  },

  /**
   * The configuration gives the node its first ports, or other ones. A quorate member whose earlier ports were open has not been
   * fenced, so its new ports are `added`. For any other node the old status says nothing about them.
   */
  newLines(state: PortState, isQuorate: boolean, isMember: boolean): PortState {
    const kind = fabricPortOf(state);
    const isAdded = state.kind === 'unread' ? state.opening === 'added' : kind === 'open' && isQuorate && isMember;
    return isAdded ? open('added') : after.change({ kind, opening: 'due', doubt: state.doubt }, 'broken', isQuorate);
  },

  /** The ring or quorum has changed. */
  change(state: PortState, continuity: Continuity, hasKeptQuorum: boolean): PortState {
    // An `unread` state needs no note of the change, because `start` has given it the gravest doubt.
    if (!hasPorts(state)) return state;
    const change = gravestOf(state.doubt.change, continuity);
    const doubt = { ...state.doubt, change, hasLostQuorum: state.doubt.hasLostQuorum || !hasKeptQuorum };
    // No other ring can have been quorate beside a majority, so the port still counts as open.
    if (continuity === 'majority') return { ...state, doubt };
    const next: PortState = state.kind === 'open' ? { ...state, kind: 'checking', doubt } : { ...state, doubt };
    // Another ring may have fenced this node through its new port, so `on` may no longer run beside the work.
    return continuity === 'broken' && next.opening === 'added' ? { ...next, opening: 'due' } : next;
  },

  /** The domain has recorded a fencing of this node. A merge can bring back an old record, so only the next status closes the port. */
  fencing(state: PortState): PortState {
    if (state.kind === 'none') return state;
    const doubt = { ...state.doubt, wasFenced: true, wasFoundOpen: false };
    return state.opening === 'added' ? { ...state, opening: 'due', doubt } : { ...state, doubt };
  },

  /** The device has answered the action `status`, or has failed to. */
  status(state: PortState, answer: OwnPortStatus['state'], node: NodeFacts): StatusOutcome {
    const { opening, doubt } = state;
    switch (answer) {
      case 'none':
        // The node has unfence lines, but no method that could close their ports.
        return { next: open(opening) };
      case 'on':
        // The managers may have written off the work of a fenced node, so that work stops even with an open port.
        return doubt.wasFenced && node.isActive ? close(state, true) : { next: open(opening) };
      case 'off':
        return close(state, false);
      case 'error':
        // Nobody had a reason to close the port, so the error changes nothing. A pending `on` will test the device anyway.
        if (hasStayedOpen(state))
          return opening === 'done' ? { next: after.presumption(), effect: 'repeat' } : { next: open(opening) };
        // An error does not refute a recorded fencing, or an earlier status.
        if (doubt.wasFenced || isClosed(state)) return close(state);
        // A node that is no member has no admission to lose, so a successful `on` can replace the status.
        return { next: { kind: 'unknown', opening: node.isMember ? opening : 'due', doubt }, effect: 'retry' };
      case 'unsupported': {
        if (hasStayedOpen(state)) return { next: open(opening) };
        // No answer will ever come. Work that has never lost quorum goes on. But another ring may have fenced this node and then
        // admitted others, so the node resigns: it can no longer tell which absent nodes may have work.
        const keepsWork = opening === 'done' && !doubt.wasFenced && !doubt.hasLostQuorum && !node.isIdle;
        return keepsWork ? { next: open(opening), effect: 'resign' } : close(state);
      }
    }
  },

  /** The ring has waited long enough for the status. After an orderly change, no node had a reason to close the port. */
  lateStatus(state: PortState): PortState {
    return state.kind === 'checking' ? { ...state, kind: state.doubt.change === 'broken' ? 'unknown' : 'open' } : state;
  },

  /**
   * No other copy of the work can exist, so the port counts as open. Its status stays due until the device answers:
   * `majority` is the mildest doubt, which causes a status without making anything wait for it.
   */
  presumption(): PortState {
    return { kind: 'open', opening: 'done', doubt: { change: 'majority' } };
  },

  /** The action `on` has succeeded. */
  unfencing(): PortState {
    return open('done');
  },

  /** The action `on` has failed. The device would give no status either, so nothing waits for one. */
  failedUnfencing(state: PortState): PortState {
    return state.kind === 'checking' ? { ...state, kind: 'unknown' } : state;
  },
};
