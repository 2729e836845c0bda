/** REDUCE: a matrix that takes vectors to fewer dimensions. A dump may bring any matrix. */
import { roundedDot } from './quantization.js';

export class Projection {
  /** @param matrix row by row */
  constructor(
    readonly inputs: number,
    readonly matrix: Float32Array,
  ) {}

  /** The upper left corner of Sylvester's Hadamard matrix: the same on every server. */
  static hadamard(inputs: number, outputs: number): Projection {
    const matrix = new Float32Array(inputs * outputs);
    matrix.fill(1 / Math.fround(Math.sqrt(inputs)), 0, inputs);
    for (let row = 1; row < outputs; row++) {
      const bit = row & -row;
      const from = (row - bit) * inputs;
      for (let i = 0; i < inputs; i++)
        matrix[row * inputs + i] = i & bit ? -matrix[from + i] : matrix[from + i];
    }
    return new Projection(inputs, matrix);
  }

  apply(vector: Float32Array): Float32Array {
    const { inputs, matrix } = this;
    return new Float32Array(matrix.length / inputs).map((_, row) =>
      roundedDot(matrix, row * inputs, vector, 0, inputs),
    );
  }
}
