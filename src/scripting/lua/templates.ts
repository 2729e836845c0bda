/**
 * Makes new scripts cheap for clients that write their arguments into the source. Most of a new
 * script's cost is V8's compilation.
 *
 * A script that has a plain form (call.ts) is first compiled as a template: only that form, with
 * its literals in an array. Scripts that differ only in literals then have the same JavaScript, and
 * share it. The whole script is compiled when it first needs its generator.
 */
import type { Site } from './site.js';

const MAX_TEMPLATES = 16;
const MAX_CODE_LENGTH = 16_000;

/** The code of recent templates. */
export class Templates<Code> {
  private readonly byText = new Map<string, Code>();

  /** @param sites must match too, because stack traces lead to those of the first script */
  share(text: string, sites: readonly Site[], compile: () => Code): Code {
    if (text.length > MAX_CODE_LENGTH) return compile();
    const key = text + sites.map(({ isTail, line }) => (isTail ? -line : line)).join();
    let code = this.byText.get(key);
    if (code === undefined) {
      code = compile();
      if (this.byText.size === MAX_TEMPLATES) this.byText.clear();
      this.byText.set(key, code);
    }
    return code;
  }
}
