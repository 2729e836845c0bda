/**
 * The initializer for a numeric field that may exceed 2^31 or become fractional. The constructor
 * then assigns the real initial value.
 *
 * V8 represents a field that has held only small integers as a Smi. The first other number changes
 * the hidden class and deoptimizes all code that depends on it, which means tens of milliseconds of
 * slow turns on a busy server. A field that starts with a fraction is a double from the beginning.
 */
export const DOUBLE_FIELD = 0.5;
