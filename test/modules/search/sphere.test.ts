/**
 * SPHERICAL shapes against plane geometry. The gnomonic projection turns great circles into straight lines, so
 * random shapes are drawn on a plane that touches the sphere, compared there, and projected for the server.
 */
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { seeded } from '../../support/seeded.js';

type Point = [number, number];
/** One point, or the vertices of a polygon. */
type Figure = Point[];

const { PI, atan2, cos, hypot, sin } = Math;
const DEGREE = PI / 180;
const opened = new Opened();
const below = seeded(1);
const between = (min: number, max: number) => min + ((max - min) * below(2 ** 30)) / 2 ** 30;

/** The vertices go once around a center, so the polygon is simple, and often concave. */
function figure(vertices: number, scale: number): Figure {
  const [x, y] = [between(-scale, scale), between(-scale, scale)];
  const size = scale * between(0.1, 2);
  const points = Array.from({ length: vertices }, (_, i): Point => {
    const angle = (2 * PI * (i + between(0, 0.4))) / vertices;
    const radius = size * between(0.3, 1);
    return [x + radius * cos(angle), y + radius * sin(angle)];
  });
  return below(2) === 0 ? points : points.reverse();
}

function wkt(points: Figure, [lon, lat]: Point): string {
  const texts = points.map(([east, north]) => {
    const out = cos(lat * DEGREE) - north * sin(lat * DEGREE);
    const up = sin(lat * DEGREE) + north * cos(lat * DEGREE);
    const longitude = ((lon + atan2(east, out) / DEGREE + 540) % 360) - 180;
    return `${longitude} ${atan2(up, hypot(east, out)) / DEGREE}`;
  });
  return points.length === 1 ? `POINT(${texts})` : `POLYGON((${texts},${texts[0]}))`;
}

const minus = (a: Point, b: Point): Point => [a[0] - b[0], a[1] - b[1]];
const cross = (a: Point, b: Point) => a[0] * b[1] - a[1] * b[0];
const edgesOf = (points: Figure) => points.map((p, i) => [p, points[(i + 1) % points.length]]);

/** Seen from inside, the edges add up to a full turn. */
function isInside(p: Point, polygon: Figure): boolean {
  let turn = 0;
  for (const edge of edgesOf(polygon)) {
    const [a, b] = edge.map((end) => minus(end, p));
    turn += atan2(cross(a, b), a[0] * b[0] + a[1] * b[1]);
  }
  return Math.abs(turn) > PI;
}

function edgesMeet(one: Figure, other: Figure): boolean {
  return edgesOf(one).some(([a, b]) =>
    edgesOf(other).some(([c, d]) => {
      const [u, v] = [minus(b, a), minus(d, c)];
      return [u, v].map((w) => cross(minus(c, a), w) / cross(u, v)).every((t) => t > 0 && t < 1);
    }),
  );
}

const isWithin = (a: Figure, b: Figure) => isInside(a[0], b) && !edgesMeet(a, b);
const intersects = (a: Figure, b: Figure) => edgesMeet(a, b) || isWithin(a, b) || isWithin(b, a);
const RELATIONS: Record<string, (stored: Figure, asked: Figure) => boolean> = {
  WITHIN: isWithin,
  CONTAINS: (stored, asked) => isWithin(asked, stored),
  INTERSECTS: intersects,
  DISJOINT: (stored, asked) => !intersects(stored, asked),
};

test.each<[string, Point, number]>([
  ['in a city', [13, 52], 0.001],
  ['across continents', [-40, 20], 0.7],
  ['on the antimeridian', [179, -15], 0.2],
  ['around the North Pole', [70, 88], 0.3],
  ['around the South Pole', [-120, -75], 0.7],
])('random shapes %s', async (_, center, scale) => {
  const server = await opened.server();
  const random = () => figure(below(4) === 0 ? 1 : 3 + below(6), scale);
  const stored = Array.from({ length: 30 }, random);
  server.call('FT.CREATE', 'idx', 'SCHEMA', 's', 'GEOSHAPE', 'SPHERICAL');
  for (const [key, points] of stored.entries()) server.call('HSET', key, 's', wkt(points, center));
  const matched = new Set<string>();
  for (const asked of Array.from({ length: 10 }, random)) {
    const shape = wkt(asked, center);
    const options = ['NOCONTENT', 'LIMIT', 0, 30, 'PARAMS', 2, 's', shape, 'DIALECT', 2];
    for (const [name, holds] of Object.entries(RELATIONS)) {
      const keys = [...stored.keys()].filter((key) => holds(stored[key], asked)).map(String);
      const reply = server.call('FT.SEARCH', 'idx', `@s:[${name} $s]`, ...options);
      expect(reply, `${name} ${shape}`).toEqual([keys.length, ...keys]);
      if (keys.length > 0) matched.add(name);
    }
  }
  expect(matched.size).toBe(4);
});
