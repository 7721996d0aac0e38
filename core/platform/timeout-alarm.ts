import type { NativeAlarm } from './native.js';

/** The longest delay of Node's timers. */
const MAX_DELAY_MS = 2 ** 31 - 1;

/** The alarm of a process without the addon. */
export class TimeoutAlarm implements NativeAlarm {
  private timeout: NodeJS.Timeout | undefined;
  private users = 0;

  constructor(private readonly onRing: () => void) {}

  set(milliseconds: number): void {
    clearTimeout(this.timeout);
    this.timeout = setTimeout(this.onRing, Math.min(milliseconds, MAX_DELAY_MS));
    this.keepAlive(this.users);
  }

  keepAlive(users: number): void {
    this.users = users;
    if (users > 0) this.timeout?.ref();
    else this.timeout?.unref();
  }
}
