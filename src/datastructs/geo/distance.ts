/**
 * Great-circle distances in metres, by the haversine formula.
 *
 * The sphere has Earth's quadratic mean radius, so the error is up to 0.5%. The order of operations
 * is that of Redis's geohash_helper.c, so that the results round the same way.
 */
import { asin, cos, sin } from './trigonometry.js';

export const EARTH_RADIUS_METRES = 6372797.560856;
const RADIANS_PER_DEGREE = Math.PI / 180;
/** Caches the cosine of the last origin's latitude: a search measures from one point repeatedly. */
const origin = { radians: Number.NaN, cosine: Number.NaN };

export function toRadians(degrees: number): number {
  return degrees * RADIANS_PER_DEGREE;
}

export function toDegrees(radians: number): number {
  return radians / RADIANS_PER_DEGREE;
}

/** The distance along a meridian. Latitudes are in degrees. */
export function latitudeDistance(lat1: number, lat2: number): number {
  return EARTH_RADIUS_METRES * Math.abs(toRadians(lat2) - toRadians(lat1));
}

/** Coordinates are in degrees. Rounding can make the result NaN for antipodal points. */
export function distance(lon1: number, lat1: number, lon2: number, lat2: number): number {
  const v = sin((toRadians(lon2) - toRadians(lon1)) / 2);
  if (v === 0) return latitudeDistance(lat1, lat2);
  const from = toRadians(lat1);
  const to = toRadians(lat2);
  const u = sin((to - from) / 2);
  if (from !== origin.radians) {
    origin.radians = from;
    origin.cosine = cos(from);
  }
  const a = u * u + origin.cosine * cos(to) * v * v;
  return 2 * EARTH_RADIUS_METRES * asin(Math.sqrt(a));
}
