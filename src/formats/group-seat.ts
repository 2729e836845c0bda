/** A server's place in a synchronous group, as its configuration and group.conf name it. */

/** A group of servers that confirm each other's writes, and one server's place in it. */
export interface GroupSeat {
  readonly name: string;
  /** From 1 to `size`. Each member has its own. */
  readonly seat: number;
  /** The number of members: 3 or 2. */
  readonly size: number;
}

/** The arguments of `synchronous-group`. */
export function seatText(group: GroupSeat | null): string {
  return group === null ? '' : `${group.name} ${group.seat} ${group.size}`;
}
