/**
 * Cursor IDs in a cluster. Clients send FT.CURSOR to any node, so an ID names its owner: the upper 28 bits are
 * the start of the node ID. The lower 24 are random, so that an ID from before a restart is unlikely to be in
 * use. The 52 bits fit into a JavaScript number.
 */

const OWNER_DIGITS = 7;
const IDS_PER_NODE = 2 ** 24;

function baseOf(nodeId: string): number {
  return Number.parseInt(nodeId.slice(0, OWNER_DIGITS), 16) * IDS_PER_NODE;
}

export function newCursorId(
  nodeId: string,
  random: () => number,
  isTaken: (id: number) => boolean,
): number {
  for (let n = Math.floor(random() * IDS_PER_NODE); ; n++) {
    const id = baseOf(nodeId) + (n % IDS_PER_NODE);
    if (id !== 0 && !isTaken(id)) return id;
  }
}

export function isCursorOf(nodeId: string, id: number): boolean {
  return id - (id % IDS_PER_NODE) === baseOf(nodeId);
}
