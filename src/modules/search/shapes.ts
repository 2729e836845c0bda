/**
 * GEOSHAPE geometry: parses points and polygons in WKT, and computes WITHIN, CONTAINS, INTERSECTS
 * and DISJOINT. The relations are the same on the plane and on the sphere (surfaces.ts).
 */
import { ReplyError } from '../../resp/reply-error.js';
import { checkLimit, LIMITS } from './limits.js';
import { type Edge, PLANE, type Point, positionOf, SPHERE, type Surface } from './surfaces.js';
import { numberOf } from './value.js';

export type { Point };
/** The edges of all rings. A point is one edge of length zero. */
export type Shape<P = Point> = readonly Edge<P>[];
type Relation = <P>(surface: Surface<P>, a: Shape<P>, b: Shape<P>) => boolean;

const BAD_SHAPE = new ReplyError('Invalid WKT: expected POINT(x y) or POLYGON((x y, ...))');
const LATITUDE_MAX = 85.05112878;

export function isOnEarth([lon, lat]: Point): boolean {
  return Math.abs(lon) <= 180 && Math.abs(lat) <= LATITUDE_MAX;
}

/** Parses `x,y` or `x y`. */
export function parsePoint(text: string): Point | undefined {
  const numbers = text
    .trim()
    .split(/[\s,]+/, 3)
    .map(numberOf);
  return numbers.length === 2 && numbers.every(Number.isFinite)
    ? [numbers[0], numbers[1]]
    : undefined;
}

export function parseShape(text: string): Shape {
  checkLimit('points in a shape', text.split(',', LIMITS['points in a shape'] + 1).length);
  const [, kind, body] = /^(POINT|POLYGON)\s*\((.*)\)$/s.exec(text.trim().toUpperCase()) ?? [];
  const point = (part: string) => {
    const parsed = parsePoint(part);
    if (parsed === undefined) throw BAD_SHAPE;
    return parsed;
  };
  if (kind === 'POINT') return [[point(body), point(body)]];
  if (kind === undefined || !/^\(.*\)$/s.test(body.trim())) throw BAD_SHAPE;
  return body
    .trim()
    .slice(1, -1)
    .split(/\)\s*,\s*\(/)
    .flatMap((ring) => {
      const points = ring.split(',').map(point);
      if (points.length < 4 || String(points[0]) !== String(points.at(-1))) throw BAD_SHAPE;
      return points.slice(1).map((to, i): Edge => [points[i], to]);
    });
}

/** @returns 1 inside, 0 on the border, -1 outside */
function placeOf<P>(surface: Surface<P>, p: P, shape: Shape<P>): number {
  if (shape.some((edge) => surface.isOn(edge, p))) return 0;
  return surface.encloses(shape, p) ? 1 : -1;
}

const bordersCross: Relation = ({ side }, a, b) =>
  a.some((edge) =>
    b.some((other) => {
      // On the sphere, other signs would mean that the two great circles meet at the antipode.
      const sign = side(edge, other[0]);
      return (
        sign !== 0 &&
        side(edge, other[1]) === -sign &&
        side(other, edge[0]) === -sign &&
        side(other, edge[1]) === sign
      );
    }),
  );

const intersects: Relation = (surface, a, b) =>
  a.some(([p]) => placeOf(surface, p, b) >= 0) ||
  b.some(([p]) => placeOf(surface, p, a) >= 0) ||
  bordersCross(surface, a, b);

const isWithin: Relation = (surface, inner, outer) => {
  if (inner.length === 1)
    return placeOf(surface, inner[0][0], outer) === (outer.length === 1 ? 0 : 1);
  return (
    inner.every(
      ([p, q]) =>
        placeOf(surface, p, outer) >= 0 &&
        (placeOf(surface, surface.middle([p, q]), outer) >= 0 ||
          outer.some((edge) => surface.isOn(edge, p) && surface.isOn(edge, q))),
    ) &&
    outer.every(([p]) => placeOf(surface, p, inner) <= 0) &&
    !bordersCross(surface, inner, outer)
  );
};

export const RELATIONS: Readonly<Record<string, Relation>> = {
  WITHIN: isWithin,
  CONTAINS: (surface, stored, asked) => isWithin(surface, asked, stored),
  INTERSECTS: intersects,
  DISJOINT: (surface, stored, asked) => !intersects(surface, stored, asked),
};

/**
 * Whether the shape is defined on the sphere: its coordinates are longitudes and latitudes, and no
 * edge spans exactly 180 or 360 degrees of longitude, as those of a box around the world do.
 */
function fitsSphere(shape: Shape): boolean {
  return shape.every(([[lon, lat], [nextLon]]) => {
    const span = Math.abs(nextLon - lon);
    return Math.abs(lon) <= 180 && Math.abs(lat) <= 90 && span !== 180 && span !== 360;
  });
}

/** The smallest and largest longitude. They are infinite if the shape reaches the antimeridian or a pole. */
function longitudesOf(shape: Shape): [west: number, east: number] {
  let west = Infinity;
  let east = -Infinity;
  for (const [[lon, lat], [nextLon]] of shape) {
    if (Math.abs(nextLon - lon) > 180 || Math.abs(lon) === 180 || Math.abs(lat) === 90)
      return [-Infinity, Infinity];
    west = Math.min(west, lon);
    east = Math.max(east, lon);
  }
  return [west, east];
}

/**
 * Compiles a shape condition. A pair of shapes of which one does not fit the sphere is compared on
 * the plane.
 * @returns the test of a stored shape, and bounds for the smallest x of the shapes that pass it
 */
export function shapeCondition(
  relation: string,
  asked: Shape,
  isSpherical: boolean,
): { min: number; max: number; test(stored: Shape): boolean } {
  const holds = RELATIONS[relation];
  const onPlane = (stored: Shape) => holds(PLANE, stored, asked);
  if (!isSpherical || !fitsSphere(asked)) {
    const xs = asked.map(([[x]]) => x);
    const min = relation === 'WITHIN' ? Math.min(...xs) : -Infinity;
    return { min, max: relation === 'DISJOINT' ? Infinity : Math.max(...xs), test: onPlane };
  }
  const onSphere = (shape: Shape) => shape.map(([a, b]) => [positionOf(a), positionOf(b)] as const);
  const arcs = onSphere(asked);
  const [west, east] = longitudesOf(asked);
  return {
    // A stored shape that crosses the antimeridian extends west of its smallest longitude.
    min: relation === 'WITHIN' ? west : -Infinity,
    max: relation === 'WITHIN' ? east : Infinity,
    test(stored) {
      if (!fitsSphere(stored)) return onPlane(stored);
      const [from, to] = longitudesOf(stored);
      if (to < west || from > east) return relation === 'DISJOINT';
      return holds(SPHERE, onSphere(stored), arcs);
    },
  };
}
