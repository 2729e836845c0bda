/**
 * Formats and parses the timestamps and durations of a time series. A series has no unit of its own,
 * so the user chooses one. Timestamps can exceed 2^53, and are therefore bigints.
 */

/** The units in a second, by name. Plain numbers are not times, and have 0. */
export const UNITS = {
  'Plain numbers': 0n,
  Seconds: 1n,
  Milliseconds: 1000n,
  Microseconds: 1_000_000n,
  Nanoseconds: 1_000_000_000n,
} as const;

const SECOND_NS = 1_000_000_000n;
/** The suffixes of durations with their length in ns, longest first. */
const SUFFIXES = [
  ['d', 86_400n * SECOND_NS],
  ['h', 3600n * SECOND_NS],
  ['min', 60n * SECOND_NS],
  ['s', SECOND_NS],
  ['ms', 1_000_000n],
  ['us', 1000n],
  ['ns', 1n],
] as const;
/** A unit is guessed if it puts a timestamp between these Unix times: the years 1973 and 5138. */
const PLAUSIBLE = [10n ** 8n, 10n ** 11n] as const;
/** The Unix time of the year 10000. */
const MAX_SECONDS = 253_402_300_800n;
const DATE = /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d(?::\d\d)?)(?:\.(\d{1,9}))?)?(Z|[+-]\d\d:\d\d)?$/;

/** @returns the units in a second */
export function guessUnit(time: bigint): bigint {
  const [least, most] = PLAUSIBLE;
  return Object.values(UNITS).find((unit) => time >= least * unit && time < most * unit) ?? 0n;
}

/** Whether a timestamp can be shown as a date. */
export function isDate(time: bigint, unit: bigint) {
  return time < MAX_SECONDS * unit;
}

/** A timestamp as local time, with all its digits: `2025-03-01 14:30:00.250`. */
export function timeText(time: bigint, unit: bigint) {
  if (!isDate(time, unit)) return String(time);
  const ms = Number(time / unit) * 1000;
  const local = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000).toISOString();
  const fraction = time % unit === 0n ? '' : `.${String(unit + (time % unit)).slice(1)}`;
  return `${local.replace('T', ' ').slice(0, -5)}${fraction}`;
}

/**
 * @param text a timestamp, or a date as `timeText` writes it, with an optional UTC offset
 * @throws Error if it is neither
 */
export function parseTime(text: string, unit: bigint) {
  if (/^\d+$/.test(text)) return BigInt(text);
  const [, day, time = '00:00', fraction = '', zone = ''] = DATE.exec(text) ?? [];
  const ms = day === undefined ? Number.NaN : Date.parse(`${day}T${time}${zone}`);
  if (unit === 0n) throw new Error(`"${text}" is not an integer timestamp.`);
  if (Number.isNaN(ms))
    throw new Error(`"${text}" is not a timestamp, or a date such as 2025-03-01 14:30.`);
  if (ms < 0) return 0n;
  return BigInt(ms / 1000) * unit + (BigInt(fraction.padEnd(9, '0')) * unit) / SECOND_NS;
}

/** A duration in the largest unit that expresses it exactly. */
export function durationText(duration: bigint, unit: bigint) {
  if (unit === 0n || duration === 0n) return String(duration);
  const ns = (duration * SECOND_NS) / unit;
  const [suffix, length] = SUFFIXES.find(([, one]) => ns % one === 0n) ?? ['ns', 1n];
  return `${ns / length} ${suffix}`;
}

/**
 * @param text a number of timestamp units, or a duration such as `5 min` or `5m`
 * @throws Error unless it is a whole, positive number of units
 */
export function parseDuration(text: string, unit: bigint) {
  const [, digits = '0', suffix] = /^(\d+) *([a-z]*)$/.exec(text) ?? [];
  const length = SUFFIXES.find(([name]) => name === (suffix === 'm' ? 'min' : suffix))?.[1] ?? 0n;
  const scaled = BigInt(digits) * (suffix === '' ? SECOND_NS : length * unit);
  if (scaled > 0n && scaled % SECOND_NS === 0n) return scaled / SECOND_NS;
  const example = unit === 0n ? '' : ', or a duration such as 30s, 5min, 1h or 7d';
  throw new Error(`The bucket must be a positive number of timestamp units${example}.`);
}
