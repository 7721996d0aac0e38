import { expect } from 'chai';
import { SA_TIME_END } from 'chorale/sdk';
import type { Amf } from '../../../../plugins/amf/index.js';
import { SectionsChosen, type Ckpt } from '../../../../plugins/ckpt/index.js';
import type { Clm } from '../../../../plugins/clm/index.js';
import type { Evt } from '../../../../plugins/evt/index.js';
import type { Lck } from '../../../../plugins/lck/index.js';
import type { Msg } from '../../../../plugins/msg/index.js';
import type { Tmr } from '../../../../plugins/tmr/index.js';
import { A5, RWC } from '../../ckpt/cluster.js';
import { AisCluster } from '../cluster.js';
import { SERVICES, type CommonService } from '../common-services.js';
import { CHAN } from '../../evt/cluster.js';
import { CREATE, EX } from '../../lck/cluster.js';
import { attributes } from '../../msg/cluster.js';
import { NOT_APPLICABLE, NOT_APPLICABLE_IN_C } from '../not-applicable.js';
import type { ConformanceTable } from '../rows.js';
import { Caller } from './handle.js';
import { empty, made, u32, u64 } from './memory.js';
import type { Argument } from './puppet.js';

/** A function, and what it is called with. */
type Given = readonly [name: string, ...given: Argument[]];
/** By row. */
type Calls = Readonly<Record<string, Given>>;
/** The address may be missing. */
const OPTIONAL = 'CKPT-WR-03';

const ELEMENT_WORDS = 6;
const OFFSET_WORD = 4;

/** An SaCkptIOVectorElementT of no data, in the default section. */
function element(offset: bigint): Argument {
  const block = empty(u64, ELEMENT_WORDS);
  u64.write(block, OFFSET_WORD * u64.size, offset);
  return block;
}

/** What is called with a null pointer in the place of something that the function gives. */
const CALLS: Readonly<Record<string, (handle: never) => Promise<Calls>>> = {
  clm: async ({ handle }: Clm) => ({ 'CLM-GET-06': ['ClusterNodeGet', handle, 1, SA_TIME_END, null] }),
  ckpt: async (ckpt: Ckpt) => {
    const checkpoint = await ckpt.checkpointOpen('C', A5, RWC, SA_TIME_END);
    const iteration = await checkpoint.sectionIterationInitialize(SectionsChosen.ANY);
    const { handle } = checkpoint;
    return {
      'CKPT-INIT-05': ['SelectionObjectGet', ckpt.handle, null],
      'CKPT-OPEN-16': ['CheckpointOpen', ckpt.handle, made(u64, 0n), null, 1, SA_TIME_END, null],
      'CKPT-STAT-03': ['CheckpointStatusGet', handle, null],
      'CKPT-SCRE-07': ['SectionCreate', handle, empty(u64, 2), null, 1],
      'CKPT-ITER-07': ['SectionIterationInitialize', handle, SectionsChosen.ANY, SA_TIME_END, null],
      'CKPT-ITER-11': ['SectionIterationNext', iteration.handle, null],
      [OPTIONAL]: ['CheckpointWrite', handle, element(0n), 1, null],
      'CKPT-RD-12': ['CheckpointRead', handle, element(1n), 1, null],
    };
  },
  evt: async (evt: Evt) => {
    const channel = await evt.channelOpen('C', CHAN, SA_TIME_END);
    return {
      'EVT-ALLOC-02': ['EventAllocate', channel.handle, null],
      'EVT-PUB-04': ['EventPublish', channel.eventAllocate().handle, null, 0, null],
    };
  },
  msg: async (msg: Msg) => {
    const { handle } = await msg.queueOpen('Q', attributes(), 1, SA_TIME_END);
    return {
      'MSG-INIT-09': ['SelectionObjectGet', msg.handle, null],
      'MSG-GET-04': ['MessageGet', handle, null, null, made(u64, 0n), 1n],
    };
  },
  lck: async (lck: Lck) => {
    const { handle } = await lck.resourceOpen('R', CREATE, SA_TIME_END);
    return {
      'LCK-INIT-05': ['SelectionObjectGet', lck.handle, null],
      'LCK-INIT-10': ['OptionCheck', lck.handle, null],
      'LCK-LOCK-19': ['ResourceLock', handle, null, EX, 0, 0n, SA_TIME_END, made(u32, 0)],
    };
  },
  tmr: async ({ handle }: Tmr) => ({
    'TMR-INIT-09': ['SelectionObjectGet', handle, null],
    'TMR-CAN-06': ['TimerCancel', handle, 1n, null],
    'TMR-GET-05': ['TimerRemainingTimeGet', handle, 1n, null],
    'TMR-GET-08': ['TimerAttributesGet', handle, 1n, null],
    'TMR-GET-10': ['TimeGet', handle, null],
    'TMR-GET-12': ['ClockTickGet', handle, null],
  }),
  amf: async ({ handle }: Amf) => ({ 'AMF-NAME-03': ['ComponentNameGet', handle, null] }),
};

const prefixOf = (service: CommonService): string => `sa${service.name[0]!.toUpperCase()}${service.name.slice(1)}`;

async function on(service: CommonService) {
  const { capabilities } = service;
  const ais = await AisCluster.of([1], [service.plugin], { ...(capabilities && { capabilities }) });
  const program = ais.cluster.program(1);
  const handle = await ais.settled(service.library(program).initialize({}, service.version));
  const caller = new Caller(prefixOf(service), program);
  const outcome = (name: string, ...given: Argument[]): Promise<string> =>
    ais.outcome(() => caller.wait(name, ...given));
  return { ais, handle, outcome };
}

/** Rows of one service that only C has: null pointers to what a function gives. */
export function pointerRows(table: ConformanceTable, name: string): void {
  const service = SERVICES.find((one) => one.name === name)!;
  const ids = Object.keys(NOT_APPLICABLE).filter(
    (id) => id.startsWith(`${name.toUpperCase()}-`) && !(id in NOT_APPLICABLE_IN_C),
  );
  table.row(ids, 'null pointers', async () => {
    const { ais, handle, outcome } = await on(service);
    const calls = await ais.settled(CALLS[name]!(handle as never));
    expect(Object.keys(calls).sort()).to.deep.equal([...ids].sort());
    for (const [id, given] of Object.entries(calls)) {
      expect(await outcome(...given), id).to.equal(id === OPTIONAL ? 'OK' : 'INVALID_PARAM');
    }
  });
}

/** The same of all services. */
export function commonPointerRows(table: ConformanceTable): void {
  for (const service of SERVICES) {
    table.row(['COM-INIT-04', 'COM-INIT-06', 'COM-SEL-02'], `${service.name}: null pointers`, async () => {
      const { handle, outcome } = await on(service);
      expect(await outcome('Initialize', null, null, made(u32, 0x0101_42))).to.equal('INVALID_PARAM');
      expect(await outcome('Initialize', null, null, null)).to.equal('INVALID_PARAM');
      expect(await outcome('SelectionObjectGet', handle.handle, null)).to.equal('INVALID_PARAM');
    });
  }
}
