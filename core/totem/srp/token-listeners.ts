/** Callbacks that run each time the token is forwarded, for as long as they return true. */
export class TokenListeners {
  private readonly listeners: (() => boolean)[] = [];

  get isEmpty(): boolean {
    return this.listeners.length === 0;
  }

  add(listener: () => boolean): void {
    this.listeners.push(listener);
  }

  run(): void {
    const { listeners } = this;
    const count = listeners.length;
    if (count === 0) return;
    const kept = listeners.splice(0, count).filter((listener) => listener());
    listeners.unshift(...kept);
  }
}
