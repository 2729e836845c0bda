/**
 * GEOSHAPE geometry: parses points and polygons in WKT, and computes WITHIN, CONTAINS, INTERSECTS
 * and DISJOINT. Edges are straight lines in the plane.
 */
import { ReplyError } from '../../resp/reply-error.js';
import { checkLimit, LIMITS } from './limits.js';
import { numberOf } from './value.js';

export type Point = readonly [x: number, y: number];
type Edge = readonly [Point, Point];
/** The edges of all rings. A point is one edge of length zero. */
export type Shape = readonly Edge[];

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

function side(edge: Edge, p: Point): number {
  const a = edge[0];
  const b = edge[1];
  return Math.sign((b[0] - a[0]) * (p[1] - a[1]) - (b[1] - a[1]) * (p[0] - a[0]));
}

function isOn(edge: Edge, p: Point): boolean {
  return (
    side(edge, p) === 0 && p.every((n, axis) => (n - edge[0][axis]) * (n - edge[1][axis]) <= 0)
  );
}

/** Point in polygon, by ray casting. @returns 1 inside, 0 on the border, -1 outside */
function placeOf(p: Point, shape: Shape): number {
  let place = -1;
  for (const edge of shape) {
    if (isOn(edge, p)) return 0;
    const endsAbove = edge[1][1] > p[1];
    if (edge[0][1] > p[1] !== endsAbove && side(edge, p) > 0 === endsAbove) place = -place;
  }
  return place;
}

function bordersCross(a: Shape, b: Shape): boolean {
  const parts = (edge: Edge, other: Edge) => side(edge, other[0]) * side(edge, other[1]) < 0;
  return a.some((edge) => b.some((other) => parts(edge, other) && parts(other, edge)));
}

function intersects(a: Shape, b: Shape): boolean {
  return (
    a.some(([p]) => placeOf(p, b) >= 0) || b.some(([p]) => placeOf(p, a) >= 0) || bordersCross(a, b)
  );
}

function isWithin(inner: Shape, outer: Shape): boolean {
  if (inner.length === 1) return placeOf(inner[0][0], outer) === (outer.length === 1 ? 0 : 1);
  const staysIn = ([p, q]: Edge) =>
    placeOf(p, outer) >= 0 &&
    (placeOf([(p[0] + q[0]) / 2, (p[1] + q[1]) / 2], outer) >= 0 ||
      outer.some((edge) => isOn(edge, p) && isOn(edge, q)));
  return (
    inner.every(staysIn) &&
    outer.every(([p]) => placeOf(p, inner) <= 0) &&
    !bordersCross(inner, outer)
  );
}

export const RELATIONS: Readonly<Record<string, (stored: Shape, asked: Shape) => boolean>> = {
  WITHIN: isWithin,
  CONTAINS: (stored, asked) => isWithin(asked, stored),
  INTERSECTS: intersects,
  DISJOINT: (stored, asked) => !intersects(stored, asked),
};
