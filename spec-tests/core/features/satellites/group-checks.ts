import type { GroupProgram } from './group-program.js';

export type Violate = (property: string, text: string) => void;

/** What the programs of one group have to agree on, wherever they are. */
export function checkGroup(
  programs: readonly GroupProgram[],
  isSatellite: (nodeId: number) => boolean,
  isCalm: boolean,
  violate: Violate,
): void {
  const onRing = programs.filter(({ nodeId }) => !isSatellite(nodeId));
  for (const program of programs) {
    checkSenders(program, violate);
    checkLosses(program, programs, violate);
    for (const text of program.nonsense) violate('T2 messages are whole', `${program.name} got ${text}`);
  }
  // What a satellite says while its parent is cut off may come on both sides.
  checkMembers(programs, (nodeId) => isCalm || !isSatellite(nodeId), violate);
  checkGaps(
    programs.filter(({ nodeId }) => isSatellite(nodeId)),
    onRing,
    isCalm,
    violate,
  );
}

/** Of each sender every message at most once, and in the order in which it was sent; its own without a gap. */
function checkSenders({ name, heard, said, isOver, isIn, lost }: GroupProgram, violate: Violate): void {
  const last = new Map<string, number>();
  for (const { id } of heard) {
    const [sender, text] = id.split(' ') as [string, string];
    const number = Number(text);
    const before = last.get(sender) ?? 0;
    if (number === before) violate('T2 nothing twice', `${name} got ${id} twice`);
    else if (number < before) violate('T3 in the order of its sender', `${name} got ${id} after ${before}`);
    else if (sender === name && number !== before + 1)
      violate('T3 all of it', `${name} got its own ${number} after ${before}`);
    last.set(sender, Math.max(number, before));
  }
  if (isOver || !isIn || lost !== undefined || (last.get(name) ?? 0) === said) return;
  violate('T3 all of it', `${name} has said ${said} messages and got ${last.get(name) ?? 0} of them`);
}

/** A member gets every message of a sender, or sees the sender leave: also across partitions. */
function checkLosses(program: GroupProgram, programs: readonly GroupProgram[], violate: Violate): void {
  const { name, heard, changes } = program;
  const property = 'T9 every message or a leave';
  /** Of each sender that has been a member ever since: the number of the last message that came, 0 since its join. */
  const last = new Map<string, number>();
  let applied = 0;
  const applyChanges = (count: number): void => {
    for (const { joined, left } of changes.slice(applied, count)) {
      for (const { nodeId, pid } of left) last.delete(`${nodeId}.${pid}`);
      for (const { nodeId, pid, reason } of joined) if (reason === 'join') last.set(`${nodeId}.${pid}`, 0);
    }
    applied = count;
  };
  for (const message of heard) {
    applyChanges(message.changes);
    const [sender, text] = message.id.split(' ') as [string, string];
    const before = last.get(sender);
    if (before !== undefined && Number(text) > before + 1) {
      violate(property, `${name} got ${message.id} after ${before}, and no leave between`);
    }
    last.set(sender, Number(text));
  }
  applyChanges(changes.length);
  if (!program.isIn) return;
  for (const { name: sender, said } of programs) {
    const got = last.get(sender) ?? said;
    if (got < said) violate(property, `${name} got ${got} of the ${said} messages of ${sender}, and no leave`);
  }
}

/** A message finds the same members everywhere. */
function checkMembers(programs: readonly GroupProgram[], counts: (sender: number) => boolean, violate: Violate): void {
  const known = new Map<string, { readonly members: string; readonly by: string }>();
  for (const { name, heard } of programs) {
    for (const { id, members } of heard) {
      if (!counts(Number.parseInt(id))) continue;
      const other = known.get(id);
      if (other === undefined) known.set(id, { members, by: name });
      else if (other.members !== members) {
        violate('T6 equal members', `at ${id} ${name} has ${members}, and ${other.by} ${other.members}`);
        break;
      }
    }
  }
}

/**
 * Between two messages of a satellite's program nothing is missing that the ring had between them, unless it was told that the group had
 * changed: it may have been on another side of the ring.
 */
function checkGaps(
  satellites: readonly GroupProgram[],
  onRing: readonly GroupProgram[],
  isCalm: boolean,
  violate: Violate,
): void {
  const places = onRing.map(({ heard }) => new Map(heard.map(({ id }, at) => [id, at])));
  for (const { name, heard } of satellites) {
    for (let i = 1; i < heard.length; i++) {
      if (!isCalm && heard[i - 1]!.changes !== heard[i]!.changes) continue;
      const [a, b] = [heard[i - 1]!.id, heard[i]!.id];
      const steps = places.flatMap((at) => (at.has(a) && at.has(b) ? [at.get(b)! - at.get(a)!] : []));
      if (steps.length === 0 || steps.includes(1)) continue;
      const witness = onRing[places.findIndex((at) => at.has(a) && at.has(b))]!;
      violate(
        'T1 one order without gaps',
        `${name} got ${b} next to ${a}; to ${witness.name} it came ${steps[0]} later`,
      );
      break;
    }
  }
}

/** Nobody was cut off for long: all have gone through the same, and satellites' programs come and go only by themselves. */
export function checkCalmGroup(
  programs: readonly GroupProgram[],
  isSatellite: (nodeId: number) => boolean,
  violate: Violate,
): void {
  const next = new Map<string, { readonly id: string; readonly by: string }>();
  const state = new Map(programs.map((program) => [program.name, program]));
  for (const { name, heard, changes, lost } of programs) {
    if (lost !== undefined) violate('T5 nobody begins again', `${name} was disconnected: ${lost}`);
    for (let i = 1; i < heard.length; i++) {
      const [a, b] = [heard[i - 1]!.id, heard[i]!.id];
      const known = next.get(a);
      if (known === undefined) next.set(a, { id: b, by: name });
      else if (known.id !== b) {
        violate('T1 one order', `after ${a} ${name} got ${b}, and ${known.by} ${known.id}`);
        break;
      }
    }
    for (const { joined, left } of changes) {
      for (const { nodeId, pid, reason } of joined) {
        if (isSatellite(nodeId) && reason !== 'join')
          violate('T5 nobody notices', `${name}: ${nodeId}.${pid} joined (${reason})`);
      }
      for (const { nodeId, pid, reason } of left) {
        if (!isSatellite(nodeId) || state.get(`${nodeId}.${pid}`)?.isOver !== false) continue;
        violate('T5 nobody notices', `${name}: ${nodeId}.${pid} left (${reason})`);
      }
    }
  }
}
