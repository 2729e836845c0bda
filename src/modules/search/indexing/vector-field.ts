/**
 * A VECTOR field: maps documents to the ids of a `VectorIndex` (FLAT or HNSW). Vectors of every
 * TYPE but FLOAT64 are stored as 32-bit floats.
 */
import type { Arena } from '../../../datastructs/memory/arena.js';
import type { Floats } from '../../../datastructs/vectors/rows.js';
import { VectorIndex } from '../../../datastructs/vectors/vector-index.js';
import { checkLimit } from '../limits.js';
import { DEFAULT_EF_RUNTIME, type FieldSpec, type VectorSpec } from '../schema.js';
import { NumberColumn } from '../storage/columns.js';
import { NO_DOCUMENT } from '../storage/documents.js';
import { Field } from './fields.js';

const METRIC_NAMES = { L2: 'l2', IP: 'ip', COSINE: 'cosine' } as const;
const WIDTHS = { FLOAT32: 4, FLOAT64: 8, BFLOAT16: 2, FLOAT16: 2, INT8: 1, UINT8: 1 };
const READERS: Record<VectorSpec['type'], (bytes: ArrayBuffer) => Floats> = {
  FLOAT32: (bytes) => new Float32Array(bytes),
  FLOAT64: (bytes) => new Float64Array(bytes),
  BFLOAT16: (bytes) =>
    new Float32Array(new Uint32Array(new Uint16Array(bytes)).map((n) => n << 16).buffer),
  FLOAT16: (bytes) => new Float32Array(new Float16Array(bytes)),
  INT8: (bytes) => new Float32Array(new Int8Array(bytes)),
  UINT8: (bytes) => new Float32Array(new Uint8Array(bytes)),
};
const OWNER_BYTES = 8;
/** EF_CONSTRUCTION is capped at this, so that inserting one vector stays a short step. */
const EF_CONSTRUCTION_MAX = 1024;
const MEASURED_MAX = 1000;
const MEASURED_PART = 0.1;

export function blobBytes({ dimensions, type }: VectorSpec): number {
  return dimensions * WIDTHS[type];
}

export function isFiniteVector(vector: Floats): boolean {
  for (let i = 0; i < vector.length; i++) if (!Number.isFinite(vector[i])) return false;
  return true;
}

export class VectorField extends Field<Floats[]> {
  readonly vectors: VectorIndex;
  /** The vector ids of each document, and the document of each vector id. */
  readonly ids: NumberColumn;
  readonly owners: number[] = [];
  mostPerDoc = 1;
  private readonly freeIds: number[] = [];

  constructor(spec: FieldSpec, number: number, arena: Arena) {
    super(spec, number, arena);
    this.ids = new NumberColumn(arena);
    const { algorithm, dimensions, metric, m, efConstruction, type } = spec.vector!;
    checkLimit('dimensions', dimensions);
    const graph = { m, efConstruction: Math.min(efConstruction, EF_CONSTRUCTION_MAX) };
    this.vectors = new VectorIndex({
      dimensions,
      isDouble: type === 'FLOAT64',
      metric: METRIC_NAMES[metric],
      graph: algorithm === 'FLAT' ? undefined : graph,
    });
  }

  override get bytes(): number {
    const { ids, vectors } = this;
    return super.bytes + ids.records.usedBytes + vectors.memoryBytes + vectors.size * OWNER_BYTES;
  }

  /** Up to this many candidates, brute force is no slower than a graph search. */
  get mostMeasured(): number {
    return Math.max(MEASURED_MAX, this.vectors.size * MEASURED_PART);
  }

  /** The size of the candidate list in a graph search. @param asked the query's EF_RUNTIME */
  efOf(asked: number | undefined): number | undefined {
    const { efRuntime } = this.spec.vector!;
    // Redis's default of 10 misses many neighbours, so the graph's own default replaces it.
    const ef = asked ?? (efRuntime === DEFAULT_EF_RUNTIME ? undefined : efRuntime);
    return ef && Math.min(ef, this.vectors.size);
  }

  /** @returns undefined if the blob has the wrong size */
  fromBlob(blob: string): Floats | undefined {
    if (blob.length !== blobBytes(this.spec.vector!)) return undefined;
    const bytes = new ArrayBuffer(blob.length);
    Buffer.from(bytes).write(blob, 'latin1');
    return READERS[this.spec.vector!.type](bytes);
  }

  /** The distance of a document's nearest vector, if it has any. */
  distanceOf(doc: number, measure: (id: number) => number): number | undefined {
    if (this.ids.count(doc) === 1) return measure(this.ids.first(doc)!);
    const ids = this.ids.all(doc);
    if (ids.length === 0) return undefined;
    return ids.reduce((least, id) => Math.min(least, measure(id)), Infinity);
  }

  private fromJson(value: unknown): Floats | undefined {
    const { dimensions, type } = this.spec.vector!;
    const fits = Array.isArray(value) && value.length === dimensions;
    if (!fits || !value.every((n) => typeof n === 'number')) return undefined;
    return type === 'FLOAT64' ? new Float64Array(value) : new Float32Array(value);
  }

  parse(values: unknown[], isJson: boolean) {
    const all = typeof values[0] === 'number' ? [values] : values.filter((value) => value !== null);
    return all.map((value) => {
      const vector = isJson ? this.fromJson(value) : this.fromBlob(value as string);
      if (vector === undefined || !isFiniteVector(vector)) throw this.unusable();
      return vector;
    });
  }

  override store(doc: number, vectors: Floats[]): void {
    const old = this.ids.all(doc);
    const ids: number[] = [];
    try {
      for (const [i, vector] of vectors.entries()) {
        // An unchanged vector keeps its id, because inserting it into the graph again would cost far
        // more.
        let id = old[i];
        if (id === undefined || !this.vectors.holds(id, vector)) {
          id = this.freeIds.at(-1) ?? this.owners.length;
          this.vectors.set(id, vector);
          this.freeIds.pop();
        }
        this.owners[id] = doc;
        ids.push(id);
      }
    } finally {
      this.ids.set(doc, ids);
      this.mostPerDoc = Math.max(this.mostPerDoc, ids.length);
      for (const [i, id] of old.entries()) {
        if (ids[i] === id) continue;
        this.vectors.delete(id);
        this.owners[id] = NO_DOCUMENT;
        this.freeIds.push(id);
      }
    }
  }
}
