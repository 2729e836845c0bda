/**
 * Recognizes GEO sets. A sorted set has no marker for that, so the scores decide: GEOADD stores
 * 52-bit integers.
 */
import { decode, latitude, longitude } from '../../../commands/geo/geohash.js';
import type { GeoGuess } from '../../contract/values.js';

/** Lower scores, such as counts and Unix times in ms, all lie in one corner of Antarctica. */
const PLAUSIBLE_MIN = 2 ** 44;
const YEAR_USEC = 365 * 86_400e6;
const TIMESTAMP_YEARS_BACK = 10;

export function guessGeo(scores: readonly number[], nowMs: number): GeoGuess {
  if (!scores.every((score) => isGeohash(score) && score >= PLAUSIBLE_MIN)) return 'no';
  // Milliseconds that were scaled to microseconds.
  if (scores.every((score) => score % 1000 === 0)) return 'no';
  const isRecent = (score: number) => {
    const years = (nowMs * 1000 - score) / YEAR_USEC;
    return years > -1 && years < TIMESTAMP_YEARS_BACK;
  };
  return scores.every(isRecent) ? 'ambiguous' : 'yes';
}

export function positionOf(score: number): [longitude: number, latitude: number] | undefined {
  if (!isGeohash(score)) return undefined;
  decode(score);
  return [longitude, latitude];
}

function isGeohash(score: number): boolean {
  return Number.isInteger(score) && score >= 0 && score < 2 ** 52;
}
