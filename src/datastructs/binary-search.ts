/** Binary search over indexes, for any sorted sequence. */

/** The first index below `length` for which the monotonic `isReached` holds, or `length`. */
export function firstReached(length: number, isReached: (i: number) => boolean): number {
  let low = 0;
  for (let high = length; low < high;) {
    const middle = (low + high) >>> 1;
    if (isReached(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}
