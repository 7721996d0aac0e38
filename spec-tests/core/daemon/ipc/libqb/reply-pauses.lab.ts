import { expect } from 'chai';
import { responseMessage } from '../../../../../core/client/protocol/client-message.js';
import { Fixture, Request, u32s } from './fixture.js';
import { RawClient } from './raw-client.js';

describe("a real-time daemon's pauses for programs that it has answered", () => {
  let fixture: Fixture;
  let programs: RawClient[];
  let isBusy: boolean;
  let pausedMs: number;
  /** The programs that get a CPU when the daemon pauses, one in each step. */
  let runnable: RawClient[];

  const call = (program: RawClient): void => {
    program.skipEvents();
    program.send(Request.MULTICAST, u32s(0));
  };
  const handled = (count: number): Promise<void> =>
    programs[0]!.until(`${count} requests`, () => fixture.cpg.multicasts.length >= count);
  const answerAll = async (): Promise<void> => {
    for (const client of fixture.cpg.clients) client.event([responseMessage(0)]);
    // The wake-ups follow in a microtask.
    await Promise.resolve();
  };
  /** All programs call, and are answered together. */
  const round = async (): Promise<void> => {
    const count = fixture.cpg.multicasts.length + programs.length;
    programs.forEach(call);
    await handled(count);
    await answerAll();
  };

  beforeEach(async () => {
    [isBusy, pausedMs, runnable, programs] = [true, 0, [], []];
    const yieldFor = (ms: number): void => {
      pausedMs += ms;
      runnable.splice(0, 1).forEach(call);
    };
    fixture = new Fixture({ cpus: { areAllBusy: () => isBusy, yieldFor } });
    for (let i = 0; i < 5; i++) programs.push(await RawClient.connect(fixture.name()));
  });
  afterEach(() => {
    for (const program of programs) program.close();
    fixture.server.close();
  });

  it("let their next calls share the turn of the first one's, and end when all have read their replies", async () => {
    await round();
    let inFirstTurn: number | undefined;
    fixture.cpg.beforeRequest = () => queueMicrotask(() => (inFirstTurn ??= fixture.cpg.multicasts.length));
    runnable = programs.slice(1);
    call(programs[0]!);
    await handled(10);
    expect(inFirstTurn).to.equal(10);
    expect(pausedMs).to.be.within(0.1, 0.2);
  });

  it('also precede a token', async () => {
    await round();
    runnable = [...programs];
    fixture.server.serveEarly();
    expect(fixture.cpg.multicasts).to.have.length(10);
  });

  it('are left out while a CPU is free', async () => {
    isBusy = false;
    await round();
    fixture.server.serveEarly();
    expect(pausedMs).to.equal(0);
  });

  it('are left out for one program', async () => {
    await round();
    for (const program of programs.slice(1)) program.skipEvents();
    fixture.server.serveEarly();
    expect(pausedMs).to.equal(0);
  });

  it('are left out for programs that have asked for nothing, or were answered at once', async () => {
    await answerAll();
    for (const program of programs) program.send(Request.EVENTS, u32s(1, 8));
    for (const program of programs) await program.response();
    await answerAll();
    fixture.server.serveEarly();
    expect(pausedMs).to.equal(0);
  });

  it('are short, and become rare, if the programs do not wait for their replies', async () => {
    const pauses: number[] = [];
    for (let i = 0; i < 100; i++) {
      await round();
      pausedMs = 0;
      fixture.server.serveEarly();
      if (pausedMs > 0) pauses.push(pausedMs);
    }
    expect(pauses).to.have.length.within(1, 7);
    expect(Math.max(...pauses)).to.be.below(0.5);
  });

  it('go on for the programs that wait, and soon leave out one that does not', async () => {
    const pauses: number[] = [];
    for (let i = 0; i < 100; i++) {
      await round();
      [pausedMs, runnable] = [0, programs.slice(1)];
      fixture.server.serveEarly();
      pauses.push(pausedMs);
    }
    expect(Math.min(...pauses)).to.be.above(0);
    expect(pauses.filter((ms) => ms > 0.2)).to.have.length.within(1, 4);
  });
});
