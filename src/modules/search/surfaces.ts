/**
 * The geometric primitives of GEOSHAPE on its two surfaces. On the plane (FLAT), an edge is a
 * straight line. On the sphere (SPHERICAL), an edge is the shorter great-circle arc between its
 * ends, so it bends toward the nearer pole and can cross the antimeridian.
 */

export type Point = readonly [x: number, y: number];
export type Edge<P = Point> = readonly [P, P];

export interface Surface<P> {
  /** @returns 1 if `p` is left of the edge's line, -1 if right, 0 if on it */
  side(edge: Edge<P>, p: P): number;
  isOn(edge: Edge<P>, p: P): boolean;
  middle(edge: Edge<P>): P;
  /** Point in polygon, by ray casting. `p` is not on the border. */
  encloses(edges: readonly Edge<P>[], p: P): boolean;
}

export const PLANE: Surface<Point> = {
  side(edge, p) {
    const a = edge[0];
    const b = edge[1];
    return Math.sign((b[0] - a[0]) * (p[1] - a[1]) - (b[1] - a[1]) * (p[0] - a[0]));
  },
  isOn: (edge, p) =>
    PLANE.side(edge, p) === 0 &&
    p.every((n, axis) => (n - edge[0][axis]) * (n - edge[1][axis]) <= 0),
  middle: ([a, b]) => [(a[0] + b[0]) / 2, (a[1] + b[1]) / 2],
  encloses(edges, p) {
    let isInside = false;
    for (const edge of edges) {
      const endsAbove = edge[1][1] > p[1];
      if (edge[0][1] > p[1] !== endsAbove && PLANE.side(edge, p) > 0 === endsAbove)
        isInside = !isInside;
    }
    return isInside;
  },
};

/** A unit vector, with its longitude in degrees, in [-180, 180). */
export type Position = readonly [x: number, y: number, z: number, lon: number];

const RADIANS = Math.PI / 180;
/** In Earth radii, less than a micrometre. It absorbs the rounding of sine and cosine. */
const TOLERANCE = 1e-14;

export function positionOf([lon, lat]: Point): Position {
  const radius = Math.cos(lat * RADIANS);
  return [
    radius * Math.cos(lon * RADIANS),
    radius * Math.sin(lon * RADIANS),
    Math.sin(lat * RADIANS),
    wrapped(lon),
  ];
}

function wrapped(degrees: number): number {
  if (degrees >= 180) return degrees - 360;
  return degrees < -180 ? degrees + 360 : degrees;
}

export const SPHERE: Surface<Position> = {
  side([a, b], p) {
    // The triple product of a, b and p. Differences keep it accurate for short edges.
    const dx = b[0] - a[0];
    const dy = b[1] - a[1];
    const dz = b[2] - a[2];
    const nx = a[1] * dz - a[2] * dy;
    const ny = a[2] * dx - a[0] * dz;
    const nz = a[0] * dy - a[1] * dx;
    const volume = nx * (p[0] - a[0]) + ny * (p[1] - a[1]) + nz * (p[2] - a[2]);
    return volume ** 2 <= TOLERANCE ** 2 * (nx * nx + ny * ny + nz * nz) ? 0 : Math.sign(volume);
  },
  isOn(edge, p) {
    if (SPHERE.side(edge, p) !== 0) return false;
    // Seen from a point of the shorter arc, the ends are at an obtuse angle.
    const [a, b] = edge;
    let product = 0;
    for (let axis = 0; axis < 3; axis++) product += (a[axis] - p[axis]) * (b[axis] - p[axis]);
    return product <= TOLERANCE ** 2;
  },
  middle([a, b]) {
    const [x, y, z] = [a[0] + b[0], a[1] + b[1], a[2] + b[2]];
    const length = Math.hypot(x, y, z);
    return [x / length, y / length, z / length, wrapped(Math.atan2(y, x) / RADIANS)];
  },
  /** The ray goes to the North Pole. A ring around the Earth's axis encloses the nearer pole. */
  encloses(edges, p) {
    let isInside = false;
    let winding = 0;
    let height = 0;
    for (const edge of edges) {
      const [a, b] = edge;
      const eastward = wrapped(b[3] - a[3]);
      winding += eastward;
      height += eastward * (a[2] + b[2]);
      const crossesAntimeridian = Math.abs(b[3] - a[3]) > 180;
      const spans = (a[3] > p[3] !== b[3] > p[3]) !== crossesAntimeridian;
      if (spans && SPHERE.side(edge, p) * eastward < 0) isInside = !isInside;
    }
    const hasNorthPole = Math.round(winding / 360) % 2 !== 0 && height * winding > 0;
    return isInside !== hasNorthPole;
  },
};
