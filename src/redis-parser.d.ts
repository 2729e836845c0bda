/** Types for the part of redis-parser that respd uses. The package has none of its own. */
declare module 'redis-parser' {
  interface ParserOptions {
    /** A Buffer, an Error, an integer, null, or an array of these. */
    returnReply(reply: unknown): void;
    returnError(error: Error): void;
    /** A protocol error. The connection cannot be used any more. */
    returnFatalError?(error: Error): void;
    returnBuffers?: boolean;
    stringNumbers?: boolean;
  }

  export default class Parser {
    constructor(options: ParserOptions);
    execute(bytes: Buffer): void;
  }
}
