/**
 * Runs the SIMD kernels in ./assembly, which the build compiles to WebAssembly (scripts/compile-kernels.mjs).
 *
 * A kernel sees only the memory of its instance. That memory has a fixed size, because growing it would detach
 * an ArrayBuffer, which slows down the whole process (../memory/collector-release.ts). Untouched pages of it
 * take no RAM, and the garbage collector frees it with the instance.
 *
 * There may be no instance to be had: under `node --jitless`, on a CPU without SSE4.1, or when the address
 * space is limited, since each memory reserves gigabytes of it. So each kernel has a scalar twin in TypeScript
 * with the same results. RESPD_SIMD=0 selects the twins.
 */

declare const WebAssembly: {
  Module: new (code: Uint8Array) => object;
  Memory: new (pages: { initial: number; maximum: number }) => { buffer: ArrayBuffer };
  Instance: new (module: object, imports: object) => { exports: unknown };
};

const PAGE_BYTES = 65_536;
/** A process gets about 13,000 memories. The rest are left to a program that embeds respd. */
const MAX_INSTANCES = 4000;

export interface Instance<Kernels> {
  readonly kernels: Kernels;
  readonly buffer: ArrayBuffer;
}

let instanceCount = 0;
/** Lowered by a failed allocation, because V8 runs several full collections before it gives up. */
let instanceLimit = MAX_INSTANCES;
const collected = new FinalizationRegistry(() => instanceCount--);

export class Program<Kernels> {
  /** Null if it cannot be compiled. */
  private module: object | null | undefined = undefined;

  /** @param code returns the compiled file, as base64. It is called on first use. */
  constructor(private readonly code: () => string) {}

  /** @returns a new instance with at least this much memory, or undefined if the twins must be used */
  start(bytes: number): Instance<Kernels> | undefined {
    if (this.module === undefined) this.module = this.compile();
    if (this.module === null || instanceCount >= instanceLimit) return undefined;
    const pages = Math.ceil(bytes / PAGE_BYTES);
    try {
      const memory = new WebAssembly.Memory({ initial: pages, maximum: pages });
      const { exports } = new WebAssembly.Instance(this.module, { env: { memory } });
      instanceCount++;
      collected.register(memory.buffer, undefined);
      return { kernels: exports as Kernels, buffer: memory.buffer };
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      instanceLimit = instanceCount;
      return undefined;
    }
  }

  private compile(): object | null {
    if (typeof WebAssembly === 'undefined' || process.env['RESPD_SIMD'] === '0') return null;
    const code = Buffer.from(this.code(), 'base64');
    try {
      return new WebAssembly.Module(code);
    } catch {
      return null;
    }
  }
}
