/**
 * Loads a time series from an RDB file or a DUMP payload. Samples are decoded, validated and
 * encoded again, so no chunk header is trusted.
 */
import type { ModuleLoad, ModuleReader } from '../../keyspace/module/module-value.js';
import {
  CHUNK_BYTES,
  DUPLICATE_POLICIES,
  ENCODINGS,
} from '../../server/config/types/timeseries.js';
import { narrow } from '../../text/int64.js';
import { SAMPLE_BYTES, type Samples } from './chunk.js';
import { decode, SPARE_WORDS } from './compressed-chunk.js';
import type { Label } from './label-index.js';
import { loadSpan, Rule, VERSION_WITH_ALIGNMENT, VERSION_WITH_NAN } from './rule.js';
import { Series, VERSION_WITH_IGNORE } from './series.js';
import { epochOf, MAX_TIMESTAMP, offsetOf, type Time, timeOf } from './time.js';
import { Timeline } from './timeline.js';

/** Older versions do not name the source of a compaction, so their rules would be lost. */
const OLDEST_VERSION = 2;
const VERSION_WITH_POLICY = 3;
/** Before this version, a DUMP payload also has the rules that connect the series to other keys. */
const VERSION_WITHOUT_DUMPED_RULES = 5;
/** Insertions can make a chunk larger than its CHUNK_SIZE. */
const MAX_DATA_BYTES = 4 * CHUNK_BYTES.max;
/** The limit of `Strays`, which are on the heap. */
const MAX_STRAYS = 1_000_000;

/**
 * Samples that are not later than all before them. RedisTimeSeries can store these in a compaction.
 * Of several values for a timestamp, the last one is kept.
 */
type Strays = Map<Time, number>;

export const loadSeries: ModuleLoad = (input, version) => {
  if (version < OLDEST_VERSION || version > VERSION_WITH_NAN) return undefined;
  if (version >= VERSION_WITH_ALIGNMENT) return readSeries(input, version);
  // Old modules took settings that are invalid today. Such a series must not make the file fail.
  try {
    const series = readSeries(input, version);
    return input.remaining === 0 ? series : undefined;
  } catch {
    return undefined;
  }
};

function readSeries(input: ModuleReader, version: number): Series | undefined {
  const text = () => input.string().toString('latin1');
  text(); // the key's name when it was saved
  const retentionMs = loadSpan(input);
  const chunkBytes = 8 * Math.ceil(input.unsigned() / 8);
  const encoding = ENCODINGS[input.unsigned() & 1 ? 0 : 1];
  if (chunkBytes === 0 || chunkBytes > CHUNK_BYTES.max)
    throw input.fault('invalid chunk size setting');
  if (input.unsignedExact() > MAX_TIMESTAMP) return undefined;
  input.double(); // the last value
  input.unsigned(); // the number of samples
  const duplicatePolicy =
    version < VERSION_WITH_POLICY ? undefined : DUPLICATE_POLICIES[input.unsigned() - 1];
  const source = input.unsigned() === 0 ? undefined : text();
  const ignoreMs = version < VERSION_WITH_IGNORE ? 0 : loadSpan(input);
  const ignoreDifference = version < VERSION_WITH_IGNORE ? 0 : input.double();
  const labels: Label[] = [];
  for (let n = input.unsigned(); n > 0; n--) labels.push([text(), text()]);
  const settings = {
    encoding,
    retentionMs,
    chunkBytes,
    duplicatePolicy,
    ignoreMs,
    ignoreDifference,
  };
  const rules: Rule[] = [];
  for (let n = input.unsigned(); n > 0; n--) rules.push(Rule.load(input, version));
  const timeline = new Timeline(settings);
  const strays: Strays = new Map();
  for (let n = input.unsigned(); n > 0; n--) loadChunk(input, timeline, strays);
  if (strays.size > 0) input.repaired('a time series with timestamps out of order or repeated');
  const series = Series.of(strays.size > 0 ? withStrays(timeline, strays) : timeline, labels);
  series.source = source;
  series.rules = rules;
  if (input.isAlone && version < VERSION_WITHOUT_DUMPED_RULES) {
    series.source = undefined;
    series.rules = [];
  }
  return series;
}

/** Merges into a new timeline, because each insertion would encode a whole chunk again. */
function withStrays({ chunks, settings }: Timeline, strays: Strays): Timeline {
  const merged = new Timeline(settings);
  const latestFirst = [...strays].sort(([a], [b]) => (a < b ? 1 : -1));
  const addStraysBefore = (time: Time) => {
    while (latestFirst.length > 0 && latestFirst.at(-1)![0] < time)
      merged.set(...latestFirst.pop()!);
  };
  for (const chunk of chunks) {
    const samples = chunk.read().slice();
    for (let i = 0; i < samples.length; i += 2) {
      const time = timeOf(chunk.epoch, samples[i]!);
      addStraysBefore(time);
      merged.set(time, samples[i + 1]!);
    }
  }
  addStraysBefore(Infinity);
  return merged;
}

interface LoadedChunk {
  readonly samples: Samples;
  readonly sizeBytes: number;
  /** The exact timestamps, if those in `samples` may be rounded. */
  readonly times?: BigUint64Array | undefined;
}

/** A chunk from Redis that spans epochs becomes one chunk for each. */
function loadChunk(input: ModuleReader, timeline: Timeline, strays: Strays): void {
  const load = timeline.settings.encoding === 'compressed' ? loadCompressed : loadPlain;
  const { samples, sizeBytes, times } = load(input);
  let before = timeline.lastTime;
  let begin = 0;
  let end = 0;
  for (let i = 0; i < samples.length; i += 2) {
    const time = times === undefined ? samples[i]! : narrow(times[i >>> 1]!);
    const value = Number.isNaN(samples[i + 1]) ? Number.NaN : samples[i + 1]!;
    if (time < 0 || (times !== undefined && time > MAX_TIMESTAMP))
      throw input.fault('a timestamp is out of range');
    if (time <= before) {
      if (strays.set(time, value).size > MAX_STRAYS)
        throw input.fault('timestamps are out of order');
      continue;
    }
    if (epochOf(time) !== epochOf(before)) {
      timeline.push(epochOf(before), samples.subarray(begin, end), sizeBytes);
      begin = end;
    }
    samples[end++] = offsetOf(time);
    samples[end++] = value;
    before = time;
  }
  timeline.push(epochOf(before), samples.subarray(begin, end), sizeBytes);
}

function hasRoundedTimes(samples: Samples): boolean {
  for (let i = 0; i < samples.length; i += 2) if (!Number.isSafeInteger(samples[i])) return true;
  return false;
}

function loadData(input: ModuleReader, leastBytes: number): Buffer {
  const data = input.string();
  if (data.length < leastBytes || data.length > MAX_DATA_BYTES || data.length % 8 !== 0)
    throw input.fault('invalid chunk size');
  return data;
}

function loadPlain(input: ModuleReader): LoadedChunk {
  input.unsigned(); // the first timestamp
  const count = input.unsigned();
  input.unsigned(); // the size
  const data = loadData(input, count * SAMPLE_BYTES);
  const samples = new Float64Array(2 * count);
  for (let i = 0; i < samples.length; i += 2) {
    samples[i] = data.readUInt32LE(8 * i) + data.readUInt32LE(8 * i + 4) * 2 ** 32;
    samples[i + 1] = data.readDoubleLE(8 * i + 8);
  }
  const times = hasRoundedTimes(samples)
    ? new BigUint64Array(count).map((_, i) => data.readBigUInt64LE(SAMPLE_BYTES * i))
    : undefined;
  return { samples, sizeBytes: data.length, times };
}

function loadCompressed(input: ModuleReader): LoadedChunk {
  input.unsigned(); // the size
  const count = input.unsigned();
  const bits = input.unsigned();
  const firstValue = input.signedExact();
  const firstTime = input.unsignedExact();
  for (let i = 0; i < 5; i++) input.unsigned(); // the encoder's state
  const data = loadData(input, Math.max(bits, 2 * (count - 1)) / 8);
  const samples = new Float64Array(2 * count);
  if (count === 0) return { samples, sizeBytes: data.length };
  const words = new Int32Array(data.length / 4 + SPARE_WORDS);
  words.set(new Int32Array(data.buffer));
  samples[0] = Number(firstTime);
  new BigInt64Array(samples.buffer)[1] = firstValue;
  if (decode(words, samples) > bits) throw input.fault('truncated chunk');
  const times = hasRoundedTimes(samples) ? decodeTimes(words, samples, firstTime) : undefined;
  return { samples, sizeBytes: data.length, times };
}

/** Decodes a chunk again, and sums its deltas as 64-bit integers. */
function decodeTimes(words: Int32Array, samples: Samples, firstTime: bigint): BigUint64Array {
  const changes = new BigInt64Array(samples.length / 2);
  decode(words, samples, new Int32Array(changes.buffer));
  const times = new BigUint64Array(changes.length);
  times[0] = firstTime;
  for (let i = 1, step = 0n; i < times.length; i++) {
    step += changes[i]!;
    times[i] = times[i - 1]! + step;
  }
  return times;
}
