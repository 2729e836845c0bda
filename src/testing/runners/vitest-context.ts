/** The values of vitest's `inject`. respd does not depend on vitest, so it cannot import that function. */
import type { Variables } from '../../library/environment.js';
import type { CreateServerOptions } from '../../library/own-options.js';

export interface Provided {
  /** From the user's configuration. */
  readonly respd?: CreateServerOptions;
  /** From vitest.ts. */
  readonly respdVariables?: Variables;
}

/** @returns an empty object outside vitest's workers */
export function providedByVitest(): Provided {
  const worker = globalThis as { __vitest_worker__?: { providedContext: Provided } };
  return worker.__vitest_worker__?.providedContext ?? {};
}
