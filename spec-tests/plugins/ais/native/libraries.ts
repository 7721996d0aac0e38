import type { SaVersion } from 'chorale/sdk';
import type { AmfLibrary } from '../../../../plugins/amf/index.js';
import type { CkptLibrary } from '../../../../plugins/ckpt/index.js';
import type { ClmLibrary } from '../../../../plugins/clm/index.js';
import type { EvtLibrary } from '../../../../plugins/evt/index.js';
import type { LckLibrary } from '../../../../plugins/lck/index.js';
import type { MsgLibrary } from '../../../../plugins/msg/index.js';
import type { TmrLibrary } from '../../../../plugins/tmr/index.js';
import { holdAgainst, typescript, type Libraries } from '../libraries.js';
import { CAmfLibrary } from './amf.js';
import { CCkptLibrary } from './ckpt.js';
import { CClmLibrary } from './clm.js';
import { CEvtLibrary } from './evt.js';
import { resetPuppet } from './handle.js';
import { CLckLibrary } from './lck.js';
import { CMsgLibrary } from './msg.js';
import { CTmrLibrary } from './tmr.js';

const version = (releaseCode: string, majorVersion: number, minorVersion: number): SaVersion => ({
  releaseCode,
  majorVersion,
  minorVersion,
});

/** Those for OpenSAF's programs, which are the specification's. As far as the rows use them they are as the TypeScript ones. */
const c: Libraries = {
  language: 'C',
  versions: {
    ...typescript.versions,
    ckpt: version('B', 2, 2),
    evt: version('B', 3, 1),
    lck: version('B', 3, 1),
    msg: version('B', 3, 1),
  },
  ckpt: (bindings) => new CCkptLibrary(bindings) as unknown as CkptLibrary,
  clm: (bindings) => new CClmLibrary(bindings) as unknown as ClmLibrary,
  lck: (bindings) => new CLckLibrary(bindings) as unknown as LckLibrary,
  tmr: (bindings, calendar) => new CTmrLibrary(bindings, calendar) as unknown as TmrLibrary,
  evt: (bindings) => new CEvtLibrary(bindings) as unknown as EvtLibrary,
  msg: (bindings) => new CMsgLibrary(bindings) as unknown as MsgLibrary,
  amf: (bindings, component) => new CAmfLibrary(bindings, component) as unknown as AmfLibrary,
};

/** Rows that are held against the C libraries. */
export function inC(rows: () => void): void {
  before(() => holdAgainst(c));
  afterEach(() => resetPuppet());
  after(() => holdAgainst(typescript));
  holdAgainst(c);
  rows();
  holdAgainst(typescript);
}
