/**
 * The area of a search: a circle or box around a center, or a polygon.
 *
 * A box has the given width at every latitude, so its sides follow meridians only near its center.
 *
 * A search examines several times as many members as it finds. A shape therefore stores a slightly
 * generous bound on its extent in degrees, and two comparisons reject most members outside it
 * without trigonometry.
 */

import {
  distance,
  EARTH_RADIUS_METRES,
  latitudeDistance,
  toDegrees,
  toRadians,
} from '../../datastructs/geo/distance.js';
import { LATITUDE_MAX, type Place } from './geohash.js';
import { isInPolygon, type Polygon } from './polygon.js';

export type Shape = CircleOrBox | Polygon;

interface CircleOrBox {
  /** The center, in degrees. */
  readonly longitude: number;
  readonly latitude: number;
  /** Length in metres of the unit used for sizes and replies. */
  readonly unitMetres: number;
  readonly kind: 'circle' | 'box';
  /** A circle's radius, or half of a box's width and height, in metres. */
  readonly radius: number;
  readonly halfWidth: number;
  readonly halfHeight: number;
  /** No point of the shape is farther from the center than this, in degrees. */
  readonly longitudeReach: number;
  readonly latitudeReach: number;
}

/** Safety margin added to each reach, in degrees; far larger than any rounding error. */
const REACH_SLACK = 1e-4;

/** @param radius in units */
export function circle(place: Place, radius: number, unitMetres: number): CircleOrBox {
  const metres = radius * unitMetres;
  const angle = metres / EARTH_RADIUS_METRES;
  const ratio = Math.sin(angle) / Math.cos(toRadians(place.latitude));
  const holdsPole = !(toRadians(Math.abs(place.latitude)) + angle < Math.PI / 2);
  return {
    longitude: place.longitude,
    latitude: place.latitude,
    unitMetres,
    kind: 'circle',
    radius: metres,
    halfWidth: metres,
    halfHeight: metres,
    longitudeReach: holdsPole ? Number.POSITIVE_INFINITY : reach(Math.asin(ratio)),
    latitudeReach: reach(angle),
  };
}

/** @param width in units, as is the height */
export function box(place: Place, width: number, height: number, unitMetres: number): CircleOrBox {
  const halfWidth = (width * unitMetres) / 2;
  const halfHeight = (height * unitMetres) / 2;
  const angle = halfHeight / EARTH_RADIUS_METRES;
  // The width spans the most degrees at the edge nearest to a pole.
  const edge = Math.min(toRadians(LATITUDE_MAX), toRadians(Math.abs(place.latitude)) + angle);
  const ratio = Math.sin(halfWidth / EARTH_RADIUS_METRES / 2) / Math.cos(edge);
  const goesAround = !(halfWidth < Math.PI * EARTH_RADIUS_METRES && ratio < 1);
  return {
    longitude: place.longitude,
    latitude: place.latitude,
    unitMetres,
    kind: 'box',
    radius: Math.sqrt((width / 2) * (width / 2) + (height / 2) * (height / 2)) * unitMetres,
    halfWidth,
    halfHeight,
    longitudeReach: goesAround ? Number.POSITIVE_INFINITY : reach(2 * Math.asin(ratio)),
    latitudeReach: reach(angle),
  };
}

function reach(angle: number): number {
  return toDegrees(angle) + REACH_SLACK;
}

/** The result of `distanceWithin` for a point outside the shape. */
export const OUTSIDE = -1;

/** A point's distance from the shape's center in metres, or OUTSIDE. */
export function distanceWithin(shape: Shape, longitude: number, latitude: number): number {
  if (shape.kind === 'polygon') {
    if (!isInPolygon(shape, longitude, latitude)) return OUTSIDE;
    return distance(shape.longitude, shape.latitude, longitude, latitude);
  }
  if (Math.abs(latitude - shape.latitude) > shape.latitudeReach) return OUTSIDE;
  const degrees = Math.abs(longitude - shape.longitude);
  if (Math.min(degrees, 360 - degrees) > shape.longitudeReach) return OUTSIDE;
  if (shape.kind === 'circle') {
    const metres = distance(shape.longitude, shape.latitude, longitude, latitude);
    return metres > shape.radius ? OUTSIDE : metres;
  }
  if (latitudeDistance(latitude, shape.latitude) > shape.halfHeight) return OUTSIDE;
  const across = distance(longitude, latitude, shape.longitude, latitude);
  if (across > shape.halfWidth) return OUTSIDE;
  return distance(shape.longitude, shape.latitude, longitude, latitude);
}
