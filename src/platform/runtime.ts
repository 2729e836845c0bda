/** Whether the runtime is Node.js. Bun and Deno implement its public API, but not its internals. */
export const IS_NODE = !('bun' in process.versions || 'deno' in process.versions);
