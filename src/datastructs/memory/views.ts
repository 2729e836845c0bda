/**
 * DataViews of the buffers that most replies are copied between: arena segments and reply blocks.
 *
 * V8 checks an array anew for each byte, so four bytes through a view cost what one does without. But to make
 * a view costs as much as fifty bytes. So only big buffers that live long have one.
 */
const VIEWS = new WeakMap<Uint8Array, DataView>();
/** Shorter buffers are not looked for. */
const MIN_BYTES = 64 * 1024;

/** Gives a buffer a view. @returns the buffer */
export function withView<Bytes extends Uint8Array>(bytes: Bytes): Bytes {
  VIEWS.set(bytes, new DataView(bytes.buffer, bytes.byteOffset, bytes.length));
  return bytes;
}

/** For one place in the code, which mostly asks for the same buffer as before. It keeps that one alive. */
export class LastView {
  private bytes: Uint8Array | undefined = undefined;
  view: DataView = new DataView(new ArrayBuffer(0));

  /** Whether the buffer has a view: then that is `view`. */
  finds(bytes: Uint8Array): boolean {
    return bytes === this.bytes || (bytes.length >= MIN_BYTES && this.lookUp(bytes));
  }

  private lookUp(bytes: Uint8Array): boolean {
    const view = VIEWS.get(bytes);
    if (view === undefined) return false;
    this.bytes = bytes;
    this.view = view;
    return true;
  }
}

/** Copies at least 8 bytes. The last round may copy some a second time. */
export function copyWords(
  from: DataView,
  off: number,
  len: number,
  to: DataView,
  at: number,
): void {
  const last = len - 8;
  for (let i = 0; i < last; i += 8) {
    to.setInt32(at + i, from.getInt32(off + i, true), true);
    to.setInt32(at + i + 4, from.getInt32(off + i + 4, true), true);
  }
  to.setInt32(at + last, from.getInt32(off + last, true), true);
  to.setInt32(at + last + 4, from.getInt32(off + last + 4, true), true);
}
