/** Whether this is Node.js itself. Bun and Deno have its public interfaces, but not its insides. */
export const IS_NODE = !('bun' in process.versions || 'deno' in process.versions);
