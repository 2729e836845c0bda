/**
 * Node.js accepts one connection in each turn of its event loop, so in a storm each first request would
 * have a whole turn to itself. While turn after turn brings a connection, they are gathered here and
 * opened together, in their order. A connection that comes alone never waits.
 */
/** After so many connections without a turn of rest, it is a storm. */
const STORM_FROM = 16;
const GATHERED_MAX = 128;

export class Arrivals<Connection> {
  private readonly gathered: Connection[] = [];
  private inARow = 0;
  private hasCome = false;

  /** @param defer calls after this turn */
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

  /** Opens those that wait. */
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
