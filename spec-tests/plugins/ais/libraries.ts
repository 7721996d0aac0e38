import { A_01_01, B_01_01, type LibraryBindings, type SaTime, type SaVersion } from 'chorale/sdk';
import { AmfLibrary } from '../../../plugins/amf/index.js';
import { CkptLibrary } from '../../../plugins/ckpt/index.js';
import { ClmLibrary } from '../../../plugins/clm/index.js';
import { EvtLibrary } from '../../../plugins/evt/index.js';
import { LckLibrary } from '../../../plugins/lck/index.js';
import { MsgLibrary } from '../../../plugins/msg/index.js';
import { TmrLibrary } from '../../../plugins/tmr/index.js';

type Service = 'clm' | 'lck' | 'tmr' | 'evt' | 'ckpt' | 'msg' | 'amf';

/** Makes the libraries of a program. */
export interface Libraries {
  readonly language: 'TypeScript' | 'C';
  /** What each library serves, at the highest. */
  readonly versions: Readonly<Record<Service, SaVersion>>;
  clm(bindings: LibraryBindings): ClmLibrary;
  lck(bindings: LibraryBindings): LckLibrary;
  tmr(bindings: LibraryBindings, calendar?: () => SaTime): TmrLibrary;
  evt(bindings: LibraryBindings): EvtLibrary;
  ckpt(bindings: LibraryBindings): CkptLibrary;
  msg(bindings: LibraryBindings): MsgLibrary;
  /** `component`: what SA_AMF_COMPONENT_NAME says. */
  amf(bindings: LibraryBindings, component?: string): AmfLibrary;
}

export const typescript: Libraries = {
  language: 'TypeScript',
  versions: {
    clm: B_01_01,
    lck: B_01_01,
    tmr: A_01_01,
    evt: B_01_01,
    ckpt: B_01_01,
    msg: B_01_01,
    amf: B_01_01,
  },
  clm: (bindings) => new ClmLibrary(bindings),
  lck: (bindings) => new LckLibrary(bindings),
  tmr: (bindings, calendar) => new TmrLibrary(bindings, calendar),
  evt: (bindings) => new EvtLibrary(bindings),
  ckpt: (bindings) => new CkptLibrary(bindings),
  msg: (bindings) => new MsgLibrary(bindings),
  amf: (bindings, component) => new AmfLibrary(bindings, component),
};

/** Those that the rows are held against now. */
export let libraries = typescript;

/** Arguments that C has no values for, or cannot look into: none for its libraries. */
export function inTypeScript<T>(...given: T[]): T[] {
  return libraries.language === 'TypeScript' ? given : [];
}

export function holdAgainst(others: Libraries): void {
  libraries = others;
}
