/** Starts a set of kernels on first use, or only after the scalar twins have done enough work to repay that. */

export class LazyKernels<Kernels> {
  /** Undefined until they are started, and for good if there is no WebAssembly. */
  started: Kernels | undefined = undefined;

  /**
   * @param start loads them, through `onDemand`
   * @param scalarBytes how many bytes the twins process before that
   */
  constructor(
    private readonly start: () => Kernels | undefined,
    private scalarBytes = 0,
  ) {}

  /** @returns the kernels for an input of this size, or undefined if the twins must process it */
  for(bytes: number): Kernels | undefined {
    if (this.scalarBytes >= 0) {
      this.scalarBytes -= bytes;
      if (this.scalarBytes < 0) this.started = this.start();
    }
    return this.started;
  }
}
