/**
 * VSIM. It runs as a long read, and the set may change between its slices. Each result was valid at
 * some time during the command.
 */
import {
  Nearest,
  type Neighbour,
  SLICE_WORK,
  VISIT_WORK,
} from '../../../datastructs/vectors/nearest.js';
import type { Work } from '../../../datastructs/work.js';
import { ArgCursor } from '../../../resp/arg-cursor.js';
import type { Args } from '../../../resp/args.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import type { Elements, Query } from '../elements.js';
import {
  parseEf,
  parseVector,
  project,
  readElements,
  replyAttribute,
  scoreOf,
  wrongDimension,
} from './arguments.js';
import { Filter } from './filter.js';

const DEFAULT_COUNT = 10;
const DEFAULT_EF = 100;
const FILTER_EF_PER_RESULT = 100;
/**
 * A graph search measures about this many vectors per candidate. A set smaller than that total is
 * scanned instead.
 */
const VISITS_PER_CANDIDATE = 4;

const NO_ELEMENT = new ReplyError('ERR element not found in set');
const SYNTAX = new ReplyError('ERR syntax error in VSIM command');
const INVALID_COUNT = new ReplyError('ERR invalid COUNT');
const INVALID_EPSILON = new ReplyError('ERR invalid EPSILON');
const INVALID_FILTER_EF = new ReplyError('ERR invalid FILTER-EF');

interface Options {
  count: number;
  ef: number;
  epsilon: number;
  filter?: Filter;
  filterEf?: number;
  isExact?: boolean;
  withScores?: boolean;
  withAttributes?: boolean;
}

interface Match {
  readonly name: string;
  readonly attribute: string;
  readonly distance: number;
}

export function vsim(call: Call): void {
  const elements = readElements(call);
  if (elements === undefined) {
    call.reply.array(0);
    return;
  }
  const [query, next] = parseQuery(call.args, elements);
  const search = new Search(elements, elements.query(query), parseOptions(call.args, next));
  call.server.longReads.run(answer(call, search));
}

function parseQuery(args: Args, elements: Elements): [query: Float32Array, next: number] {
  if (args.is(2, 'ELE')) {
    const element = elements.byName.get(args.text(3));
    if (element === undefined) throw NO_ELEMENT;
    return [elements.coordinatesOf(element), 4];
  }
  const { shape } = elements;
  const [vector, next] = parseVector(args, 2);
  if (vector.length === shape.dimensions) return [vector, next];
  if (shape.projection === undefined) throw wrongDimension(vector, shape);
  return [project(vector, shape.projection), next];
}

function parseOptions(args: Args, first: number): Options {
  const options: Options = { count: DEFAULT_COUNT, ef: DEFAULT_EF, epsilon: 2 };
  const cursor = new ArgCursor(args, first, SYNTAX);
  while (cursor.hasNext) {
    // Every search runs in the main thread.
    if (cursor.take('NOTHREAD')) continue;
    if (cursor.take('WITHSCORES')) options.withScores = true;
    else if (cursor.take('WITHATTRIBS')) options.withAttributes = true;
    else if (cursor.take('TRUTH')) options.isExact = true;
    else if (cursor.take('COUNT')) options.count = cursor.intWithin(1, Infinity, INVALID_COUNT);
    else if (cursor.take('EF')) options.ef = parseEf(args, cursor.next());
    else if (cursor.take('FILTER')) options.filter = new Filter(cursor.text());
    else if (cursor.take('FILTER-EF'))
      options.filterEf = cursor.intWithin(1, Infinity, INVALID_FILTER_EF);
    else if (cursor.take('EPSILON')) options.epsilon = cursor.double(INVALID_EPSILON);
    else throw SYNTAX;
    if (options.epsilon <= 0) throw INVALID_EPSILON;
  }
  return options;
}

function* answer(call: Call, search: Search): Work {
  const matches = yield* search.run();
  const { reply } = call;
  const { withScores, withAttributes } = search.options;
  const extras = (withScores ? 1 : 0) + (withAttributes ? 1 : 0);
  if (reply.resp3 && extras > 0) reply.map(matches.length);
  else reply.array(matches.length * (1 + extras));
  for (const { name, distance, attribute } of matches) {
    reply.bulkText(name);
    if (reply.resp3 && extras === 2) reply.array(2);
    if (withScores) reply.double(scoreOf(distance));
    if (withAttributes) replyAttribute(call, attribute);
  }
}

class Search {
  private work = 0;

  constructor(
    private readonly elements: Elements,
    private readonly query: Query,
    readonly options: Options,
  ) {}

  *run(): Work<Match[]> {
    const { elements, options } = this;
    const { changes } = elements;
    const maxDistance = 2 * Math.fround(options.epsilon);
    const matches: Match[] = [];
    // After a change, an ID may belong to another element, and an element may have had two IDs.
    let names: Set<string> | undefined;
    for (let { id, distance } of yield* this.candidates()) {
      if (matches.length === options.count) break;
      if (this.mustYield()) yield;
      if (changes !== elements.changes) {
        names ??= new Set(matches.map(({ name }) => name));
        if (!this.accepts(id) || names.has(elements.byId[id]!.name)) continue;
        distance = this.query.distanceTo(id);
      }
      if (distance > maxDistance) continue;
      const { name, attribute } = elements.byId[id]!;
      matches.push({ name, attribute, distance });
      names?.add(name);
    }
    return names === undefined ? matches : matches.sort((a, b) => a.distance - b.distance);
  }

  private *candidates(): Work<Neighbour[]> {
    const { elements, options } = this;
    const { count, filter } = options;
    const ef = Math.max(options.ef, count);
    if (options.isExact || elements.size <= VISITS_PER_CANDIDATE * ef) return yield* this.scan();
    const filtering = filter && {
      accepts: (id: number) => this.accepts(id),
      acceptWork: () => filter.takeWork(),
      maxSteps: options.filterEf ?? FILTER_EF_PER_RESULT * count,
    };
    const found = yield* elements.graph.search({
      distancesTo: this.query.distancesTo,
      ef,
      ...filtering,
    });
    // Too few results without a filter mean that removals have disconnected part of the graph.
    return filter || found.length === ef ? found : yield* this.scan();
  }

  private *scan(): Work<Neighbour[]> {
    const { byId } = this.elements;
    const best = new Nearest(this.options.count);
    for (let id = 0, end = byId.length; id < end; id++) {
      if (this.mustYield()) yield;
      if (byId[id] === undefined) continue;
      const distance = this.query.distanceTo(id);
      if (best.wants(distance) && this.accepts(id)) best.add(id, distance);
    }
    return yield* best.drain();
  }

  private accepts(id: number): boolean {
    const element = this.elements.byId[id];
    return element !== undefined && (this.options.filter?.accepts(element.attribute) ?? true);
  }

  /** Counts the visit of one element. */
  private mustYield(): boolean {
    this.work += this.elements.work + VISIT_WORK + (this.options.filter?.takeWork() ?? 0);
    if (this.work < SLICE_WORK) return false;
    this.work = 0;
    return true;
  }
}
