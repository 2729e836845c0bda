/** Facts about the JavaScript runtime, and how it was started. */

/** Whether the runtime is Node.js. Bun and Deno implement its public API, but not its internals. */
export const IS_NODE = !('bun' in process.versions || 'deno' in process.versions);

/** Whether Node.js was started with --inspect or one of its variants. */
export function isDebuggerRequested(): boolean {
  const options = [...process.execArgv, process.env['NODE_OPTIONS'] ?? ''];
  return options.some((option) => option.includes('--inspect'));
}
