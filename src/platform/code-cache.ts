/** The server's side of V8's bytecode cache, which belongs to the bundle (scripts/code-cache.cjs). */

/** The chunk loader. The build passes it to each chunk, so unbundled code has none. */
declare const $load: { readonly codeCache?: { save(): void } } | undefined;

/** Records the code that has run, if the package has no cache for this Node.js. */
export function saveCodeCache(): void {
  if (typeof $load !== 'undefined' && !process.env['NODE_DISABLE_COMPILE_CACHE'])
    $load.codeCache?.save();
}
