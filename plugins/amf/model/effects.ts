import type { Severity } from 'chorale/sdk/engine';
import type { AmfNode, Component, Group } from './entities.js';

/** The model's dependencies. They behave the same on every node. */
export interface Effects {
  /** A node of an earlier release is on the ring: all nodes keep its rules, so that their models stay the same. */
  hasOlderMembers?(): boolean;
  /** The same for the rules of generation 2. */
  hasEarlierRules?(): boolean;
  /** A member lacks the rules of generation 3: the order of stops, and handovers. */
  hasUnorderedStops?(): boolean;
  /** A member lacks the rules of generation 4, which are those that AMF has in common with the resource manager. */
  lacksCommonRules?(): boolean;
  /** Whether the work of a lost node waits for its fencing. */
  usesFencing?(): boolean;
  /** Whether a member is drained, or about to stop. */
  isDeparting?(member: number): boolean;
  /** Whether a node may have a component of the SG active outside its assignments. */
  hasLeftovers?(group: Group): boolean;
  /** Calls `expired(key)` after the delay, replacing any timer with this key. */
  timer(key: string, milliseconds: number): void;
  /** Logs on the given node, or on the first member if there is none. */
  log(severity: Severity, node: AmfNode | undefined, text: string): void;
  /** A unique id for an order or a call. */
  nextId(): number;
  /** Called when recovery from a component's error begins. */
  failed?(component: Component): void;
}
