/** For a file or process that may be missing, disappear or deny access at any step. */

type ErrorClass = new (...args: never[]) => Error;

/** Node.js rejects a path with a zero byte, which a client can configure, before the system sees it. */
const SYSTEM_CODE =
  /^(E(?!RR_)\w+|UNKNOWN|ERR_(ACCESS_DENIED|SYSTEM_ERROR|FS_\w+|INVALID_ARG_VALUE))$/;

/**
 * @param expected a further class of errors that is no bug
 * @returns undefined if a system call, or a program that `act` has run, has failed. Other errors are thrown.
 */
export function trySystem<T>(act: () => T, expected?: ErrorClass): T | undefined {
  try {
    return act();
  } catch (error) {
    const { code = '', status } = error as NodeJS.ErrnoException & { status?: number | null };
    const isExpected = expected !== undefined && error instanceof expected;
    if (isExpected || SYSTEM_CODE.test(code) || status !== undefined) return undefined;
    throw error;
  }
}
