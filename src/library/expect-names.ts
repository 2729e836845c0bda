/** Checks the option names of a test helper. A misspelled one could let a test pass without testing anything. */

/** @throws TypeError unless `options` is an object with no other names than these */
export function expectNames(method: string, options: object, names: readonly string[]): void {
  const isObject = typeof options === 'object' && options !== null && !Array.isArray(options);
  if (isObject && Object.keys(options).every((name) => names.includes(name))) return;
  throw new TypeError(`${method}() takes { ${names.join(', ')} }.`);
}
