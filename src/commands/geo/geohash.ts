/**
 * Geohashes: a position on Earth as one number, such that nearby positions usually share a prefix.
 *
 * The map is bisected alternately by longitude and latitude, and each bisection adds one bit. After
 * n steps, longitude and latitude are n-bit integers (the column and row of a cell), and the hash
 * interleaves their bits:
 *
 *     longitude  1 0 1 1             row 11, column 6 of 16 x 16:
 *     latitude    0 1 1 0            hash 10 01 11 10
 *
 * A geo index is a sorted set whose scores are hashes of 26 steps, or 52 bits, which a double holds
 * exactly. The scores within any larger cell form one contiguous range. (G. M. Morton, 1966; G.
 * Niemeyer, geohash.org.)
 *
 * The latitude limits are those of Web Mercator (EPSG:3857), which excludes the poles. A position
 * exactly on the eastern or northern edge gets column or row 2^n, and so a hash of up to 54 bits,
 * as in Redis.
 *
 * Hashes are processed in two halves of 13 steps (26 bits). Only out-of-range scores need BigInt.
 */

export const LONGITUDE_MIN = -180;
export const LONGITUDE_MAX = 180;
export const LATITUDE_MIN = -85.05112878;
export const LATITUDE_MAX = 85.05112878;

/** Bits per axis in a score. */
export const MAX_STEP = 26;
const LONGITUDE_SCALE = LONGITUDE_MAX - LONGITUDE_MIN;
const LATITUDE_SCALE = LATITUDE_MAX - LATITUDE_MIN;
const CELLS = 2 ** MAX_STEP;
/** Bits per axis in half of a hash, the mask for them, and the weight of the upper half. */
const HALF_STEP = 13;
const HALF_MASK = 0x1fff;
const HALF_UNIT = 2 ** 26;

/** In degrees. */
export interface Place {
  readonly longitude: number;
  readonly latitude: number;
}

/** A cell: column and row of a map with 2^step of each. */
export interface Cell {
  readonly longitude: number;
  readonly latitude: number;
  readonly step: number;
}

/** Limits of a cell, in degrees. */
export interface CellBounds {
  readonly minLongitude: number;
  readonly maxLongitude: number;
  readonly minLatitude: number;
  readonly maxLatitude: number;
}

/** The result of the last `decode`, in degrees. */
export let longitude = 0;
export let latitude = 0;

export function isOnMap(lon: number, lat: number): boolean {
  return lon >= LONGITUDE_MIN && lon <= LONGITUDE_MAX && lat >= LATITUDE_MIN && lat <= LATITUDE_MAX;
}

/** The cell that contains a position. */
export function cellOf(lon: number, lat: number, step: number): Cell {
  const cells = 1 << step;
  return {
    longitude: Math.floor(((lon - LONGITUDE_MIN) / LONGITUDE_SCALE) * cells),
    latitude: Math.floor(((lat - LATITUDE_MIN) / LATITUDE_SCALE) * cells),
    step,
  };
}

/** The cell at an offset in columns east and rows north. Both directions wrap around. */
export function neighbour(cell: Cell, east: number, north: number): Cell {
  const mask = (1 << cell.step) - 1;
  return {
    longitude: east === 0 ? cell.longitude : (cell.longitude + east) & mask,
    latitude: north === 0 ? cell.latitude : (cell.latitude + north) & mask,
    step: cell.step,
  };
}

export function boundsOf(cell: Cell): CellBounds {
  const cells = 1 << cell.step;
  return {
    minLongitude: LONGITUDE_MIN + (cell.longitude / cells) * LONGITUDE_SCALE,
    maxLongitude: LONGITUDE_MIN + ((cell.longitude + 1) / cells) * LONGITUDE_SCALE,
    minLatitude: LATITUDE_MIN + (cell.latitude / cells) * LATITUDE_SCALE,
    maxLatitude: LATITUDE_MIN + ((cell.latitude + 1) / cells) * LATITUDE_SCALE,
  };
}

/** The lowest score in a cell. The next cell in hash order starts `cellScores` higher. */
export function firstScore(cell: Cell): number {
  return interleave(cell.longitude, cell.latitude) * cellScores(cell);
}

/** How many scores a cell has. */
export function cellScores(cell: Cell): number {
  const side = 1 << (MAX_STEP - cell.step);
  return side * side;
}

/** The score of a position: its hash, rounded to a double if it has more than 53 bits. */
export function encode(lon: number, lat: number): number {
  const cell = cellOf(lon, lat, MAX_STEP);
  return interleave(cell.longitude, cell.latitude);
}

/** Like `encode`, as an exact decimal string. */
export function encodeText(lon: number, lat: number): string {
  const hash = encode(lon, lat);
  if (Number.isSafeInteger(hash)) return String(hash);
  const cell = cellOf(lon, lat, MAX_STEP);
  const high = BigInt(upperHalf(cell.longitude, cell.latitude));
  return String(high * BigInt(HALF_UNIT) + BigInt(lowerHalf(cell.longitude, cell.latitude)));
}

/** Sets `longitude` and `latitude` to the center of a score's cell. */
export function decode(score: number): void {
  if (score >= 0 && score < 2 ** 52) {
    const hash = Math.floor(score);
    const high = Math.floor(hash / HALF_UNIT);
    const low = hash - high * HALF_UNIT;
    setMiddle(
      squash(low >>> 1) | (squash(high >>> 1) << HALF_STEP),
      squash(low) | (squash(high) << HALF_STEP),
    );
  } else decodeDamaged(score);
}

/**
 * The standard 11-character geohash (latitudes from -90 to 90). The last character is padding.
 * @returns a buffer that the next call overwrites
 */
export function geohashText(lon: number, lat: number): Uint8Array {
  const column = Math.floor(((lon - LONGITUDE_MIN) / LONGITUDE_SCALE) * CELLS);
  const row = Math.floor(((lat + 90) / 180) * CELLS);
  // Each half supplies 25 bits, or five characters.
  const upper = upperHalf(column, row);
  const first = upper >>> 1;
  const second = (upper << 24) | (lowerHalf(column, row) >>> 2);
  for (let i = 0, shift = 20; i < 5; i++, shift -= 5) {
    TEXT[i] = ALPHABET.charCodeAt((first >>> shift) & 31);
    TEXT[5 + i] = ALPHABET.charCodeAt((second >>> shift) & 31);
  }
  return TEXT;
}

const ALPHABET = '0123456789bcdefghjkmnpqrstuvwxyz';
const TEXT = new Uint8Array(11).fill(ALPHABET.charCodeAt(0));

function interleave(column: number, row: number): number {
  return upperHalf(column, row) * HALF_UNIT + lowerHalf(column, row);
}

function upperHalf(column: number, row: number): number {
  return spread(row >>> HALF_STEP) | (spread(column >>> HALF_STEP) << 1);
}

function lowerHalf(column: number, row: number): number {
  return spread(row & HALF_MASK) | (spread(column & HALF_MASK) << 1);
}

/** Inserts a zero bit before each of 14 bits. */
function spread(bits: number): number {
  let n = (bits | (bits << 8)) & 0x00ff00ff;
  n = (n | (n << 4)) & 0x0f0f0f0f;
  n = (n | (n << 2)) & 0x33333333;
  return (n | (n << 1)) & 0x55555555;
}

/** Extracts the even-numbered bits of a 32-bit word; the inverse of `spread`. */
function squash(bits: number): number {
  let n = bits & 0x55555555;
  n = (n | (n >>> 1)) & 0x33333333;
  n = (n | (n >>> 2)) & 0x0f0f0f0f;
  n = (n | (n >>> 4)) & 0x00ff00ff;
  return (n | (n >>> 8)) & 0xffff;
}

function setMiddle(column: number, row: number): void {
  const west = LONGITUDE_MIN + (column / CELLS) * LONGITUDE_SCALE;
  const east = LONGITUDE_MIN + (((column + 1) >>> 0) / CELLS) * LONGITUDE_SCALE;
  const south = LATITUDE_MIN + (row / CELLS) * LATITUDE_SCALE;
  const north = LATITUDE_MIN + (((row + 1) >>> 0) / CELLS) * LATITUDE_SCALE;
  longitude = Math.max(LONGITUDE_MIN, Math.min(LONGITUDE_MAX, (west + east) / 2));
  latitude = Math.max(LATITUDE_MIN, Math.min(LATITUDE_MAX, (south + north) / 2));
}

/**
 * Decodes a score outside the 52-bit range: one set by ZADD, or a position on the edge of the map.
 */
function decodeDamaged(score: number): void {
  const bits = asUint64(score);
  const low = Number(bits & 0xffffffffn);
  const high = Number(bits >> 32n);
  setMiddle(
    (squash(low >>> 1) | (squash(high >>> 1) << 16)) >>> 0,
    (squash(low) | (squash(high) << 16)) >>> 0,
  );
}

/** Converts a double to uint64 as C does on x86-64. */
function asUint64(score: number): bigint {
  if (score >= 2 ** 64) return 0n;
  if (!(score >= -(2 ** 63))) return 2n ** 63n;
  return BigInt.asUintN(64, BigInt(Math.trunc(score)));
}
