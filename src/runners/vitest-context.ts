/** The values of vitest's `inject`. respd does not depend on vitest, so it cannot import that function. */
import type { CreateServerOptions } from '../library/own-options.js';
import type { Replacement } from './vitest-env.js';

export interface Provided {
  /** From the user's configuration. */
  readonly respd?: CreateServerOptions;
  /** From vitest.ts. */
  readonly respdReplacements?: readonly Replacement[];
}

/** @returns an empty object outside vitest's workers */
export function providedByVitest(): Provided {
  const worker = globalThis as { __vitest_worker__?: { providedContext: Provided } };
  return worker.__vitest_worker__?.providedContext ?? {};
}
