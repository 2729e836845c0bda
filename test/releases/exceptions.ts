/**
 * The tests of the last release that fail with today's package, each with the reason why. A name is a
 * file under `test`, followed by the test's title unless the whole file cannot be loaded.
 */

export const EXCEPTIONS: Record<string, string> = {};

/** These files of test/package are not run. They measure or install the package, and use no interface. */
export const NOT_INTERFACES = ['contents', 'installs', 'little-cpu', 'size', 'source-maps'];
