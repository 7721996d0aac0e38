import type { Severity } from 'chorale/sdk/engine';
import type { AmfNode, Component } from './entities.js';

/** What the model needs of its surroundings. All of it is the same on every node. */
export interface Effects {
  /** A node of an earlier release is on the ring: all nodes keep its rules, so that their models stay the same. */
  hasOlderMembers?(): boolean;
  /** Has `expired(key)` called after that time, instead of what was awaited under this key before. */
  timer(key: string, milliseconds: number): void;
  /** For the log of the node concerned; without one, of the first. */
  log(severity: Severity, node: AmfNode | undefined, text: string): void;
  /** A number that no order and no call has had. */
  nextId(): number;
  /** An error of this component is being recovered from. */
  failed?(component: Component): void;
}
