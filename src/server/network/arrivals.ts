/**
 * Batches new connections during a connection storm. Node.js accepts one connection per turn of its
 * event loop, so each first request would otherwise take a turn of its own. While every turn brings
 * a connection, they are collected here and opened together, in order. An isolated connection is
 * never delayed.
 */
/** Batching starts after this many connections without an idle turn. */
const STORM_FROM = 16;
const GATHERED_MAX = 128;

export class Arrivals<Connection> {
  private readonly gathered: Connection[] = [];
  private inARow = 0;
  private hasCome = false;

  /** @param defer schedules a callback after this turn */
  constructor(
    private readonly open: (connection: Connection) => void,
    private readonly defer: (callback: () => void) => void,
  ) {}

  add(connection: Connection): void {
    if (this.inARow++ === 0) this.defer(this.afterTurn);
    this.hasCome = true;
    this.gathered.push(connection);
    if (this.inARow <= STORM_FROM || this.gathered.length === GATHERED_MAX) this.flush();
  }

  /** Opens the collected connections. */
  flush(): void {
    for (const connection of this.gathered.splice(0)) this.open(connection);
  }

  private readonly afterTurn = (): void => {
    if (this.hasCome) {
      this.hasCome = false;
      this.defer(this.afterTurn);
      return;
    }
    this.inARow = 0;
    this.flush();
  };
}
