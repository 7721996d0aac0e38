import { setTimeout } from 'node:timers/promises';
import { B_01_01, SA_TIME_ONE_SECOND, type SaError } from 'chorale/sdk';
import { CkptLibrary, CreationFlags, OpenFlags, type CkptCheckpoint } from 'chorale/ckpt';
import { now, restIfQuiet, served, write, type User } from './writing.js';

const CHECKPOINT = 'registers';
const REGISTERS = ['r1', 'r2', 'r3'];
const ATTRIBUTES = {
  creationFlags: CreationFlags.WR_ALL_REPLICAS,
  checkpointSize: 1000,
  retentionDuration: 3600n * SA_TIME_ONE_SECOND,
  maxSections: 10,
  maxSectionSize: 100,
  maxSectionIdSize: 10,
};
const PAUSE_MS = 40;
let writes = 0;

/** Reads and writes registers, the sections of a checkpoint. No value is written twice. */
export async function useRegisters(user: User): Promise<void> {
  const ckpt = await new CkptLibrary(user.bindings).initialize({}, B_01_01);
  const flags = OpenFlags.CREATE | OpenFlags.READ | OpenFlags.WRITE;
  const checkpoint = await ckpt.checkpointOpen(CHECKPOINT, ATTRIBUTES, flags, 60n * SA_TIME_ONE_SECOND);
  for (;;) {
    await restIfQuiet(user, 'ckpt');
    const from = now();
    await ready(checkpoint, user);
    const register = user.random.pick(REGISTERS);
    if (user.random.chance(0.5)) await read(checkpoint, register, user);
    else await overwrite(checkpoint, register, user);
    served('ckpt', from);
    await setTimeout(user.random.between(1, PAUSE_MS));
  }
}

/** Only a quorate node may make registers: one that has just started is alone for a moment, and knows none. */
async function ready(checkpoint: CkptCheckpoint, { quorum }: User): Promise<void> {
  while (!quorum.holds) await setTimeout(PAUSE_MS);
  for (const sectionId of REGISTERS) {
    await checkpoint.sectionCreate({ sectionId }, new Uint8Array(0)).catch((thrown: SaError) => {
      if (thrown.spec !== 'SA_AIS_ERR_EXIST') throw thrown;
    });
  }
}

async function read(checkpoint: CkptCheckpoint, register: string, { quorum }: User): Promise<void> {
  const from = now();
  const { value, to, quorate } = await quorum.during(() => checkpoint.read([{ sectionId: register }]));
  const text = new TextDecoder().decode(value[0]);
  if (quorate) write({ is: 'read', register, value: text, from, to });
}

async function overwrite(checkpoint: CkptCheckpoint, register: string, { quorum, number }: User): Promise<void> {
  const value = `${number}.${++writes}`;
  const from = now();
  write({ is: 'write', register, value, from });
  const { to, quorate } = await quorum.during(() =>
    checkpoint.sectionOverwrite(register, new TextEncoder().encode(value)),
  );
  if (quorate) write({ is: 'write', register, value, from, to });
}
