/**
 * A progress bar on the last line of a terminal:
 *
 *     Loading  [############----------------]  43 %, 12 s left
 *
 * It appears after half a second, is redrawn at most ten times a second, and leaves an empty line
 * when it is cleared. Call `clear` before any other output to the terminal; the next `show` redraws
 * the bar.
 */

/** The stream that the bar is drawn on, such as process.stderr. */
export interface TerminalStream {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string): unknown;
}

/** The delay before the first draw, and the minimum interval between draws. */
const FIRST_DRAW_MS = 500;
const PERIOD_MS = 100;
const WIDTH_MAX = 50;
/** Columns reserved for everything except the label and the bar. */
const REST_COLUMNS = 32;
const COLUMNS = 80;
/** Moves the cursor to the start of the line and erases the line. */
const CLEAR = '\r\x1b[K';

export class ProgressBar {
  private began = 0;
  private drawn = 0;
  private isShown = false;

  /** @param now a monotonic clock in milliseconds */
  constructor(
    private label: string,
    private readonly terminal: TerminalStream,
    private readonly now: () => number,
  ) {
    this.restart(label);
  }

  /** Begins another stage of the work. */
  restart(label: string): void {
    this.clear();
    this.label = label;
    this.began = this.now();
    this.drawn = this.began + FIRST_DRAW_MS - PERIOD_MS;
  }

  /** Updates the progress. @param fraction 0 to 1 */
  show(fraction: number): void {
    if (this.terminal.isTTY !== true) return;
    const now = this.now();
    if (now - this.drawn < PERIOD_MS) return;
    this.drawn = now;
    this.isShown = true;
    this.terminal.write(CLEAR + this.line(Math.min(Math.max(fraction, 0), 1), now - this.began));
  }

  /** Erases the bar until the next `show`. */
  clear(): void {
    if (!this.isShown) return;
    this.isShown = false;
    this.drawn = Number.NEGATIVE_INFINITY;
    this.terminal.write(CLEAR);
  }

  private line(fraction: number, passedMs: number): string {
    const { label, terminal } = this;
    const columnsLeft = (terminal.columns || COLUMNS) - label.length - REST_COLUMNS;
    const width = Math.min(Math.max(columnsLeft, 0), WIDTH_MAX);
    const full = Math.floor(fraction * width);
    const bar = width === 0 ? '' : `[${'#'.repeat(full)}${'-'.repeat(width - full)}]  `;
    const percent = String(Math.floor(fraction * 100)).padStart(3);
    const left = fraction === 0 ? '' : `, ${duration((passedMs * (1 - fraction)) / fraction)} left`;
    return `${label}  ${bar}${percent} %${left}`;
  }
}

function duration(ms: number): string {
  const seconds = Math.ceil(ms / 1000);
  if (seconds < 60) return `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  return minutes < 60 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}
