import { DURABLE_STORES, MEMORY_STORES, only, timeText, type Event, type Kind } from './history.js';

/** For a durable write, and for the lateness of a timer. */
const MAX_DELAY_MS = 2000;
/** The time without an active component or a lock holder. */
const MAX_HANDOVER_MS = 5000;

interface Span {
  readonly from: number;
  readonly to: number;
}

const includes = (spans: readonly Span[], at: number): boolean => spans.some(({ from, to }) => from <= at && at <= to);

/** The part of a wait before the first excuse. */
function unexcusedMs({ from, to }: Span, excuses: readonly Span[]): number {
  return Math.max(
    0,
    Math.min(to, ...excuses.filter((excuse) => excuse.to >= from).map((excuse) => excuse.from)) - from,
  );
}

/** Compares a history with the promises for planned work. */
export class Checker {
  readonly violations: string[] = [];
  longestWriteMs = 0;
  latestTimerMs = 0;
  timers = 0;
  private readonly outages: Span[];
  private readonly end: number;

  /** @param isRunning whether a process existed when the history ended */
  constructor(
    private readonly events: readonly Event[],
    private readonly isRunning: (pid: number) => boolean,
  ) {
    this.end = events.at(-1)!.at;
    this.outages = this.spans('outage', 'restored');
    for (const event of only(events, 'error')) this.report(event, event.text);
    this.checkContents();
    this.checkWriteDelays();
    this.checkTimers();
    this.checkLock();
    this.checkComponents();
    for (const event of only(events, 'fenced'))
      if (event.at < this.failureOf(event.victim)) this.report(event, `has fenced the healthy host ${event.victim}`);
    this.violations.sort();
  }

  private checkContents(): void {
    for (const store of [...DURABLE_STORES, ...MEMORY_STORES]) {
      const events = only(this.events, 'write', 'written', 'read').filter((event) => event.store === store);
      const [begun, acknowledged] = [only(events, 'write'), only(events, 'written')];
      const resets = MEMORY_STORES.some((name) => name === store) ? only(this.events, 'allOff') : [];
      // The first wrong read is enough, since all later ones repeat it.
      only(events, 'read').some((read) =>
        read.counts.some((count, i) => {
          const reset = resets.findLast(({ at }) => at <= read.at)?.at ?? 0;
          const least = acknowledged.filter(({ host, at }) => host === i + 1 && reset < at && at < read.since).length;
          const most = begun.filter(({ host, at }) => host === i + 1 && at <= read.at).length;
          const isWrong = count < least || count > most;
          if (isWrong) this.report(read, `${store} has ${count} entries of host ${i + 1}, not ${least} to ${most}`);
          return isWrong;
        }),
      );
    }
  }

  private checkWriteDelays(): void {
    const hosts = new Set(only(this.events, 'write').map(({ host }) => host));
    for (const store of DURABLE_STORES) {
      const events = only(this.events, 'write', 'written').filter((event) => event.store === store);
      for (const host of hosts) {
        const own = events.filter((event) => event.host === host);
        const excuses = this.excusesOf(host);
        for (const [i, event] of own.entries()) {
          if (event.kind !== 'write') continue;
          const ms = unexcusedMs({ from: event.at, to: own[i + 1]?.at ?? this.end }, excuses);
          this.longestWriteMs = Math.max(this.longestWriteMs, ms);
          if (ms > MAX_DELAY_MS) this.report(event, `a write to the ${store} has waited ${ms} ms`);
        }
      }
      // Each host may have an excuse, if one stops while the other catches up.
      only(events, 'written').forEach((event, i, all) => {
        const next = all[i + 1]?.at ?? this.end;
        const from = events.find(({ kind, at }) => kind === 'write' && at >= event.at)?.at ?? event.at;
        const ms = unexcusedMs({ from, to: next }, this.outages);
        if (ms > MAX_DELAY_MS) this.report(event, `no host has written to the ${store} for ${ms} ms`);
      });
    }
  }

  /** An outage may extend a deadline by its own length. A handler's effect may take as long as a write. */
  private checkTimers(): void {
    const expiries = new Map(
      only(this.events, 'expired')
        .reverse()
        .map(({ key, at, ranAt = at }) => [key, Math.max(ranAt, at - MAX_DELAY_MS)]),
    );
    for (const armed of only(this.events, 'armed')) {
      const { key, since, delayMs } = armed;
      const expiry = expiries.get(key);
      if (expiry !== undefined) this.timers++;
      if (expiry !== undefined && expiry < since + delayMs)
        this.report(armed, `${key} is ${since + delayMs - expiry} ms early`);
      const at = expiry ?? this.end;
      const pauses = this.outages.map(({ from, to }) => Math.max(0, Math.min(to, at) - Math.max(from, armed.at)));
      const lateMs = at - pauses.reduce((due, ms) => due + ms, armed.at + delayMs);
      this.latestTimerMs = Math.max(this.latestTimerMs, lateMs);
      if (lateMs > MAX_DELAY_MS) this.report(armed, `${key} is ${expiry ? '' : 'at least '}${lateMs} ms late`);
    }
  }

  private checkLock(): void {
    const [grants, losses] = [only(this.events, 'locked'), only(this.events, 'unlocked')];
    for (const [i, grant] of grants.entries())
      if (grant.token <= (grants[i - 1]?.token ?? 0)) this.report(grant, `the token has fallen to ${grant.token}`);
    for (const loss of losses)
      if (!includes(this.excusesOf(loss.host), loss.at)) this.report(loss, 'has lost the lock, although it stayed');
    this.checkOneOwner('the lock', grants, (grant) => losses.find(({ token }) => token === grant.token));
  }

  private checkComponents(): void {
    const events = only(this.events, 'component');
    const next = (event: Event<'component'>, state: string): Event | undefined =>
      events.slice(events.indexOf(event)).find((later) => later.pid === event.pid && later.state === state);
    const failures = only(this.events, 'failed');
    const unplanned = this.outages.filter((outage) => failures.some(({ at }) => includes([outage], at)));
    const kills = new Map<number, Event | undefined>();
    for (const start of events.filter(({ state }) => state === 'started')) {
      const { name, host, pid, at } = start;
      if (next(start, 'stopped') || this.isRunning(pid) || this.failureOf(host) < Infinity) continue;
      // A failure that costs the quorum ends the survivors' components too.
      const successor = events.find((one) => one.name === name && one.host === host && one.pid !== pid && one.at > at);
      kills.set(pid, successor);
      if (successor === undefined || !includes(unplanned, successor.at))
        this.report(start, `the ${name} component that started now (pid ${pid}) was killed`);
    }
    for (const name of new Set(events.map((event) => event.name))) {
      const activations = events.filter((event) => event.name === name && event.state === 'active');
      this.checkOneOwner(`the ${name} workload`, activations, (one) => next(one, 'released') ?? kills.get(one.pid));
    }
  }

  private checkOneOwner<E extends Event>(what: string, starts: E[], endOf: (start: E) => Event | undefined): void {
    for (const [i, start] of starts.entries()) {
      const next = starts[i + 1];
      const end = Math.min(endOf(start)?.at ?? this.end, this.failureOf(start.host));
      if (next !== undefined && next.at < end) this.report(next, `has ${what} before host ${start.host} gave it up`);
      const ms = unexcusedMs({ from: end, to: next?.at ?? this.end }, this.outages);
      if (ms > MAX_HANDOVER_MS) this.report({ ...start, at: end }, `${what} has had no owner for ${ms} ms`);
    }
  }

  private failureOf(host: number): number {
    return only(this.events, 'failed').find((event) => event.host === host)?.at ?? Infinity;
  }

  private excusesOf(host: number): Span[] {
    return [...this.outages, ...this.spans('leaving', 'back', host)];
  }

  private spans(first: Kind, last: Kind, host = 0): Span[] {
    const events = only(this.events, first, last).filter((event) => event.host === host);
    return events.flatMap(({ kind, at }, i) =>
      kind === first ? { from: at, to: only(events.slice(i), last)[0]?.at ?? Infinity } : [],
    );
  }

  private report({ at, host }: Event, text: string): void {
    this.violations.push(`${timeText(at)} host ${host}: ${text}`);
  }
}
