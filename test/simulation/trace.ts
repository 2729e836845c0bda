/**
 * A line-by-line trace of a run, and an excerpt of it for diagnosing a failure.
 *
 *      9712.398 n3   -> 10.0.0.2 "REPLCONF ACK 412"
 *      9712.682 n3   POWER FAILS
 *     10799.000 n3   starts
 */
const WIDTH = 150;
/** The excerpt shows this many of the failing hosts' last lines … */
const LAST_LINES = 12;
/** … and this many milestones. */
const MILESTONES = 40;

interface Line {
  readonly atUs: number;
  readonly host: string;
  readonly text: string;
  readonly isMilestone: boolean;
}

export class Trace {
  private readonly lines: Line[] = [];

  /** @param isMilestone whether it is a major event: a fault, a start, a full sync */
  add(atUs: number, host: string, text: string, isMilestone: boolean): void {
    this.lines.push({ atUs, host, text, isMilestone });
  }

  all(): string[] {
    return this.lines.map(show);
  }

  /** The milestones, and the last lines of the hosts that the failure names. */
  story(failure: string): string[] {
    const { lines } = this;
    const milestones = lines.filter((line) => line.isMilestone).slice(-MILESTONES);
    const named = lines.filter(({ host }) => host !== '' && failure.includes(host));
    const chosen = new Set([...milestones, ...named.slice(-LAST_LINES)]);
    return lines.filter((line) => chosen.has(line)).map((line) => show(line).slice(0, WIDTH));
  }
}

function show({ atUs, host, text }: Line): string {
  const time = (atUs / 1000).toFixed(3).padStart(10);
  return `${time} ${host.padEnd(4)} ${text}`;
}
