/**
 * REDUCE: a matrix that projects vectors to fewer dimensions. An RDB file may contain any matrix.
 */

const { fround } = Math;

export class Projection {
  /** @param matrix in row-major order */
  constructor(
    readonly inputs: number,
    readonly matrix: Float32Array,
  ) {}

  /**
   * The upper left corner of Sylvester's Hadamard matrix. It is deterministic, so replicas build
   * the same one.
   */
  static hadamard(inputs: number, outputs: number): Projection {
    const matrix = new Float32Array(inputs * outputs);
    matrix.fill(1 / fround(Math.sqrt(inputs)), 0, inputs);
    for (let row = 1; row < outputs; row++) {
      const bit = row & -row;
      const from = (row - bit) * inputs;
      for (let i = 0; i < inputs; i++)
        matrix[row * inputs + i] = i & bit ? -matrix[from + i] : matrix[from + i];
    }
    return new Projection(inputs, matrix);
  }

  /**
   * Each sum is rounded to float32 at every step, as in Redis. That is slow, so four rows are
   * computed together.
   */
  apply(vector: Float32Array): Float32Array {
    const { inputs, matrix } = this;
    const outputs = matrix.length / inputs;
    const result = new Float32Array(outputs + 3);
    const rowAt = (row: number) => matrix.subarray((row % outputs) * inputs);
    for (let row = 0; row < outputs; row += 4)
      result.set(fourDots(vector, rowAt(row), rowAt(row + 1), rowAt(row + 2), rowAt(row + 3)), row);
    return result.slice(0, outputs);
  }
}

function fourDots(x: Float32Array, ...[a, b, c, d]: Float32Array[]): Float32Array {
  const sums = new Float32Array(4);
  for (let i = 0; i < x.length; i++) {
    const factor = x[i];
    sums[0] += fround(a[i] * factor);
    sums[1] += fround(b[i] * factor);
    sums[2] += fround(c[i] * factor);
    sums[3] += fround(d[i] * factor);
  }
  return sums;
}
