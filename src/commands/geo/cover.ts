/**
 * The geohash cells that cover a shape: the cell that contains its center, and those of the eight
 * neighbours that the shape may overlap.
 *
 *     +----+----+----+
 *     | nw | n  | ne |      Cells are chosen as small as they can be so that
 *     +----+----+----+      these nine hold the whole shape: a circle's radius
 *     | w  | *  | e  |      is at most one cell's side.
 *     +----+----+----+
 *     | sw | s  | se |
 *     +----+----+----+
 *
 * Cells get narrower (in metres) toward the poles, so larger ones are used there. The choice and
 * order of cells determine what COUNT n ANY returns, so both match Redis.
 */
import { EARTH_RADIUS_METRES, toDegrees, toRadians } from '../../datastructs/geo/distance.js';
import { boundsOf, type Cell, type CellBounds, cellOf, MAX_STEP, neighbour } from './geohash.js';
import type { Shape } from './shape.js';

/** Half of the map's width, in metres. */
const MERCATOR_MAX = 20037726.37;

/** Offsets from the center cell (columns east, rows north), in search order. */
const DIRECTIONS: readonly (readonly [east: number, north: number])[] = [
  [0, 0],
  [0, 1],
  [0, -1],
  [1, 0],
  [-1, 0],
  [1, 1],
  [-1, 1],
  [1, -1],
  [-1, -1],
];

/** The cells to search. A cell may occur twice, but not twice in a row. */
export function cellsCovering(shape: Shape): Cell[] {
  const { longitude, latitude } = shape;
  const limits = boundingBox(shape);
  let step = estimateStep(shape.radius, latitude);
  // A polygon may extend far from its center.
  const least = shape.kind === 'polygon' ? 1 : Math.max(1, step - 1);
  while (step > least && !isCovered(cellOf(longitude, latitude, step), limits)) step--;
  const middle = cellOf(longitude, latitude, step);
  const bounds = boundsOf(middle);
  const cells: Cell[] = [];
  for (const [east, north] of DIRECTIONS) {
    if (step >= 2 && isOutOfReach(bounds, limits, east, north)) continue;
    const cell = neighbour(middle, east, north);
    // With very large cells, neighbours wrap around and coincide. Redis compares each cell only
    // with the previous one, excluding the center.
    const before = cells.length > 1 ? cells[cells.length - 1]! : undefined;
    if (before !== undefined && isSame(before, cell)) continue;
    cells.push(cell);
  }
  return cells;
}

/**
 * A shape's bounding box in degrees. The width is measured at the edge nearer to the pole, where a
 * degree of longitude is shortest.
 */
export function boundingBox(shape: Shape): CellBounds {
  if (shape.kind === 'polygon') return shape.bounds;
  const { longitude, latitude } = shape;
  const height = toDegrees(shape.halfHeight / EARTH_RADIUS_METRES);
  const edge = latitude < 0 ? latitude - height : latitude + height;
  const width = toDegrees(shape.halfWidth / EARTH_RADIUS_METRES / Math.cos(toRadians(edge)));
  return {
    minLongitude: longitude - width,
    maxLongitude: longitude + width,
    minLatitude: latitude - height,
    maxLatitude: latitude + height,
  };
}

/**
 * The step (bits per axis) at which a cell is about as large as the radius.
 * @param radius in metres
 */
function estimateStep(radius: number, latitude: number): number {
  if (radius === 0) return MAX_STEP;
  let step = 1;
  for (let metres = radius; metres < MERCATOR_MAX; metres *= 2) step++;
  step -= 2;
  const fromEquator = Math.abs(latitude);
  if (fromEquator > 80) step -= 2;
  else if (fromEquator > 66) step--;
  return Math.max(1, Math.min(MAX_STEP, step));
}

/** Whether a cell's neighbours reach the bounding box on all sides. NaN bounds count as reached. */
function isCovered(cell: Cell, limits: CellBounds): boolean {
  return !(
    boundsOf(neighbour(cell, 0, 1)).maxLatitude < limits.maxLatitude ||
    boundsOf(neighbour(cell, 0, -1)).minLatitude > limits.minLatitude ||
    boundsOf(neighbour(cell, 1, 0)).maxLongitude < limits.maxLongitude ||
    boundsOf(neighbour(cell, -1, 0)).minLongitude > limits.minLongitude
  );
}

/** Whether the shape ends before the neighbour in this direction. */
function isOutOfReach(
  middle: CellBounds,
  limits: CellBounds,
  east: number,
  north: number,
): boolean {
  return (
    (north < 0 && middle.minLatitude < limits.minLatitude) ||
    (north > 0 && middle.maxLatitude > limits.maxLatitude) ||
    (east < 0 && middle.minLongitude < limits.minLongitude) ||
    (east > 0 && middle.maxLongitude > limits.maxLongitude)
  );
}

function isSame(a: Cell, b: Cell): boolean {
  return a.longitude === b.longitude && a.latitude === b.latitude;
}
