import type { CmapType } from '../model.js';

/** What Chorale does with a directive. */
export type DirectiveStatus =
  /** It does what Corosync does with it. */
  | 'supported'
  /** It does nothing, in Corosync too or because nothing here needs it, and is taken with a warning. */
  | 'ignored'
  /** It would change what the cluster does and Chorale cannot do it yet: starting with it is an error. */
  | 'refused';

/** What the model keeps of a directive: a switch is a boolean, whatever its words are. */
export type FieldValue = number | bigint | boolean | string;

/** One directive of the configuration: how it is written, stored and meant. */
export interface Directive {
  /** Sections and key, joined by dots; `*` stands for one name that the file chooses. */
  readonly path: string;
  /** How the value is read and stored in cmap. */
  readonly type: CmapType;
  /** The words allowed, for a directive that takes one of a few. */
  readonly values?: readonly string[];
  /** Corosync takes any other word silently as the default; Chorale takes it too and warns. */
  readonly lenient?: true;
  /** Words are compared without regard to case. */
  readonly anyCase?: true;
  /** Limits of a number, where they are narrower than its type. */
  readonly min?: number;
  readonly max?: number;
  /** Zero is allowed although below `min`, and stands for the default. */
  readonly zeroIsDefault?: true;
  /** What a number outside its limits asks for, where that is something to be told of. */
  readonly outside?: string;
  /** Reads other notations of a number; text that it does not know is read as decimal. */
  readonly parse?: (text: string) => bigint | undefined;
  /** What an error says a number must be, where its range does not tell all. */
  readonly expected?: string;
  /** A text that has a form: what people write around it is no part of it. */
  readonly form?: 'address' | 'name';
  /** The model's field for it, in its section; missing: code of its own reads it. */
  readonly field?: string;
  /** What the field has when the directive is absent. */
  readonly value?: FieldValue;
  /** What holds when it is absent, as documentation shows it; missing: `value`. */
  readonly default?: string;
  /** What a running node does with a new value: it goes over to it, or keeps the old one until its next start. */
  readonly change?: 'followed' | 'next start';
  /** What it does and what a wrong value harms. */
  readonly meaning: string;
  readonly status: DirectiveStatus;
  /** Why it is ignored or refused, and what to do instead. */
  readonly note?: string;
  /** Values of a refused directive that ask for nothing and are taken. */
  readonly harmless?: readonly string[];
  /** Values of a supported directive that are refused, each with the reason and what to do instead. */
  readonly refusedValues?: Readonly<Record<string, string>>;
  /** The value is never shown in a message. */
  readonly secret?: true;
  /** It is about links and their packets, which no other transport has: there it is ignored, as in Corosync. */
  readonly only?: 'knet';
  /** Not one of Corosync's. */
  readonly own?: true;
  /** An older name of the directive given here. */
  readonly replacedBy?: string;
}

/** Words of a switch that Corosync stores as a string. */
export const YES_NO = ['yes', 'no'] as const;
