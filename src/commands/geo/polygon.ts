/**
 * The polygon of BYPOLYGON. Its edges are straight lines in longitude and latitude and do not cross
 * the 180th meridian. Distances are measured from its center, the mean of its vertices in 3D space.
 */
import { distance, toDegrees, toRadians } from '../../datastructs/geo/distance.js';
import { type CellBounds, LATITUDE_MAX, type Place } from './geohash.js';

export interface Polygon extends Place {
  readonly kind: 'polygon';
  readonly unitMetres: 1;
  readonly corners: readonly Place[];
  readonly bounds: CellBounds;
  /** Distance from the center to the farthest corner of the bounding box, in metres. */
  readonly radius: number;
}

export function polygon(corners: readonly Place[]): Polygon {
  const { longitude, latitude } = middleOf(corners);
  const longitudes = extremes(corners.map((corner) => corner.longitude));
  const latitudes = extremes(corners.map((corner) => corner.latitude));
  const [minLongitude, maxLongitude] = longitudes;
  const [minLatitude, maxLatitude] = latitudes;
  const bounds = { minLongitude, maxLongitude, minLatitude, maxLatitude };
  const radius = Math.max(
    ...longitudes.flatMap((x) => latitudes.map((y) => distance(longitude, latitude, x, y))),
  );
  return { kind: 'polygon', longitude, latitude, unitMetres: 1, corners, bounds, radius };
}

/** Ray casting: a point is inside if an odd number of edges lie east of it. */
export function isInPolygon({ bounds, corners }: Polygon, x: number, y: number): boolean {
  if (x < bounds.minLongitude || x > bounds.maxLongitude) return false;
  if (y < bounds.minLatitude || y > bounds.maxLatitude) return false;
  let sides = 0;
  let from = corners.at(-1)!;
  for (const to of corners) {
    if (y >= Math.min(from.latitude, to.latitude) && y < Math.max(from.latitude, to.latitude)) {
      const share = (y - from.latitude) / (to.latitude - from.latitude);
      if (from.longitude + share * (to.longitude - from.longitude) > x) sides++;
    }
    from = to;
  }
  return sides % 2 === 1;
}

function middleOf(corners: readonly Place[]): Place {
  let x = 0;
  let y = 0;
  let z = 0;
  for (const { longitude, latitude } of corners) {
    const fromAxis = Math.cos(toRadians(latitude));
    x += fromAxis * Math.cos(toRadians(longitude));
    y += fromAxis * Math.sin(toRadians(longitude));
    z += Math.sin(toRadians(latitude));
  }
  const latitude = toDegrees(Math.atan2(z, Math.hypot(x, y)));
  return {
    longitude: within(toDegrees(Math.atan2(y, x)), 180),
    latitude: within(latitude, LATITUDE_MAX),
  };
}

/** Clamps the center so that it lies in a cell; the map's upper edges belong to none. */
function within(degrees: number, edge: number): number {
  return Math.max(-edge, Math.min(degrees, edge * (1 - 2 ** -48)));
}

function extremes(numbers: readonly number[]): [number, number] {
  return [Math.min(...numbers), Math.max(...numbers)];
}
