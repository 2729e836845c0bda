/** The two ways in which no file gets the writes although the AOF is on. Its health is then 'missing'. */

const REASONS = {
  /** An attempt at a first base file has failed, and none has succeeded since. */
  'first base': 'Its first base file could not be written',
  /** The open file has been deleted, and no other could take its place (supervisor.ts). */
  deleted: 'Its files have been deleted, and no new ones could be written in the data directory',
} as const;

type Gap = keyof typeof REASONS;

export class AofGaps {
  private readonly open = new Set<Gap>();

  constructor(private readonly onChange: () => void) {}

  has(gap: Gap): boolean {
    return this.open.has(gap);
  }

  /** Undefined if there is no gap. */
  get reason(): string | undefined {
    const [gap] = this.open;
    return gap && REASONS[gap];
  }

  set(gap: Gap, isOpen: boolean): void {
    if (this.has(gap) === isOpen) return;
    if (isOpen) this.open.add(gap);
    else this.open.delete(gap);
    this.onChange();
  }
}
