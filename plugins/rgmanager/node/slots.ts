/** Admits a limited number of holders at once, in order of arrival. */
export class Slots {
  private readonly waiting = new Set<() => void>();
  private taken = 0;
  private isAdmitting = false;

  constructor(private limit: number) {}

  get isIdle(): boolean {
    return this.taken === 0 && this.waiting.size === 0;
  }

  resize(limit: number): void {
    this.limit = limit;
    this.admit();
  }

  /** Calls `admitted` when a slot is free, possibly at once. The holder must `leave` once. */
  enter(admitted: () => void): void {
    this.waiting.add(admitted);
    this.admit();
  }

  /** Gives up waiting. */
  withdraw(admitted: () => void): void {
    this.waiting.delete(admitted);
  }

  leave(): void {
    this.taken--;
    this.admit();
  }

  private admit(): void {
    if (this.isAdmitting) return;
    this.isAdmitting = true;
    for (const admitted of this.waiting) {
      if (this.taken >= this.limit) break;
      this.waiting.delete(admitted);
      this.taken++;
      admitted();
    }
    this.isAdmitting = false;
  }
}
