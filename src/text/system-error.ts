/** Formats system errors with the messages of C's strerror, which Redis's users know. */

const STRERROR: Readonly<Record<string, string>> = {
  EACCES: 'Permission denied',
  EADDRINUSE: 'Address already in use',
  EADDRNOTAVAIL: 'Cannot assign requested address',
  EAFNOSUPPORT: 'Address family not supported by protocol',
  EBUSY: 'Device or resource busy',
  ECONNREFUSED: 'Connection refused',
  ECONNRESET: 'Connection reset by peer',
  EDQUOT: 'Disk quota exceeded',
  EFBIG: 'File too large',
  EHOSTUNREACH: 'No route to host',
  EINVAL: 'Invalid argument',
  EIO: 'Input/output error',
  EISDIR: 'Is a directory',
  ELOOP: 'Too many levels of symbolic links',
  EMFILE: 'Too many open files',
  ENAMETOOLONG: 'File name too long',
  ENETUNREACH: 'Network is unreachable',
  ENFILE: 'Too many open files in system',
  ENOENT: 'No such file or directory',
  ENOSPC: 'No space left on device',
  ENOTDIR: 'Not a directory',
  ENOTFOUND: 'Name or service not known',
  EPERM: 'Operation not permitted',
  EPIPE: 'Broken pipe',
  EROFS: 'Read-only file system',
  ETIMEDOUT: 'Connection timed out',
  ETXTBSY: 'Text file busy',
};

/** The strerror message for a Node.js error; its own message if the code is not in the table. */
export function systemErrorText(error: unknown): string {
  const { code, message } = error as NodeJS.ErrnoException;
  return STRERROR[code ?? ''] ?? message;
}

/** Whether a message has the text of an error that means that the disk is full. */
export function namesFullDisk(message: string): boolean {
  return message.includes(STRERROR['ENOSPC']!) || message.includes(STRERROR['EDQUOT']!);
}

/** Whether a failed write should be retried, as in libuv. macOS reports ENOBUFS when it is short of socket buffers. */
export function wouldBlock(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return code === 'EAGAIN' || code === 'ENOBUFS';
}

/** Creates an error like the one that node:fs would throw for this path. */
export function fileError(code: string, path: string): Error {
  return Object.assign(new Error(`${code}: ${path}`), { code, path });
}

/** A one-line message with the path and the reason; undefined if it is not a file system error. */
export function fileErrorText(error: unknown): string | undefined {
  // Node's permission model calls the path `resource`.
  const { code, resource, path = resource } = (error ?? {}) as Record<string, unknown>;
  if (typeof code !== 'string' || typeof path !== 'string' || path === '') return undefined;
  return `Can't access ${path}: ${systemErrorText(error)}`;
}
