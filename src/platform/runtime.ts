/** Facts about the JavaScript runtime, and how it was started. */

export const IS_BUN = 'bun' in process.versions;
export const IS_DENO = 'deno' in process.versions;
/** Whether the runtime is Node.js. Bun and Deno implement its public API, but not its internals. */
export const IS_NODE = !IS_BUN && !IS_DENO;

/** Whether `process.execPath` is an application, which runs itself instead of a given script. */
export function isPackagedApplication(): boolean {
  const { Deno } = globalThis as { Deno?: { build: { standalone?: boolean } } };
  if (IS_DENO) return Deno?.build.standalone === true;
  if (IS_BUN) return /[/\\](\$bunfs|~BUN)[/\\]/.test(process.argv[1] ?? '');
  if (['electron', 'nw', 'pkg'].some((name) => name in process.versions)) return true;
  return process.getBuiltinModule('node:sea')?.isSea() === true;
}

/** Whether Node.js was started with --inspect or one of its variants. */
export function isDebuggerRequested(): boolean {
  const options = [...process.execArgv, process.env['NODE_OPTIONS'] ?? ''];
  return options.some((option) => option.includes('--inspect'));
}
