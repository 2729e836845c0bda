/** A connection that has no owner yet. Its first input is kept, and the rest stays in the socket. */
import type { Transport, TransportEvents } from './transport.js';

export class Parked {
  input: Buffer = Buffer.alloc(0);
  private hasEnded = false;

  /** @param onGone called if the peer leaves, and has sent nothing that could still be answered */
  constructor(
    readonly transport: Transport,
    onGone: () => void,
    onInput?: () => void,
  ) {
    transport.listen({
      onData: (buf, length) => {
        this.input = Buffer.concat([this.input, buf.subarray(0, length)]);
        transport.pauseReading();
        onInput?.();
      },
      onEnd: () => {
        this.hasEnded = true;
        if (this.input.length === 0) transport.destroy();
      },
      onDrain() {},
      onClose: onGone,
    });
  }

  /** Passes the connection on, with all that has happened on it. */
  listen(events: TransportEvents): void {
    const { input, transport } = this;
    transport.listen(events);
    transport.resumeReading();
    if (input.length > 0) events.onData(input, input.length);
    if (this.hasEnded) events.onEnd();
  }
}
