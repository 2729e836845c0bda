/**
 * The error text for a Node.js process that may not compile strings. It has its own file so that
 * the RDB loader can recognize it without loading the Lua compiler.
 */
export const NO_CODE_GENERATION =
  'Lua is compiled to JavaScript, which the Node.js option --disallow-code-generation-from-strings forbids';
