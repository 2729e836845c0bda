/** Replies that are cut off because their elements do not fit. */
import Parser from 'redis-parser';
import { expect, test } from 'vitest';
import { ReplyTagger, TOO_LARGE, typedReply } from '../../src/resp/reply-tagger.js';
import { jsonReply } from '../../src/resp/reply-text.js';

const THREE = '*3\r\n$4\r\n*9\r\n\r\n*1\r\n_\r\n$1\r\nx\r\n';

/** Lists of three elements have no room. */
function parse(input: string, chunkBytes: number): string[] {
  const replies: string[] = [];
  const tagger = new ReplyTagger((elements) => elements !== 3);
  const parser = new Parser({
    returnBuffers: true,
    returnReply: (tagged) => replies.push(jsonReply(typedReply(tagged))),
    returnError: (error) => expect.fail(error.message),
  });
  for (let at = 0; at < input.length; at += chunkBytes) {
    const tagged = tagger.tag(Buffer.from(input.slice(at, at + chunkBytes)));
    if (tagged.length > 0) parser.execute(tagged);
  }
  return replies;
}

test.each([
  ['at its top', THREE],
  ['in the middle of a map', `%2\r\n+a\r\n*2\r\n${THREE}:1\r\n+b\r\n*1\r\n$1\r\nc\r\n`],
  ['in an attribute', `|2\r\n+a\r\n${THREE}+b\r\n:1\r\n*1\r\n:2\r\n`],
])('a reply that is cut off %s becomes one error', (_where, reply) => {
  for (const chunkBytes of [1, 1000]) {
    const replies = parse(`*1\r\n:1\r\n${reply}*2\r\n$1\r\na\r\n*0\r\n`, chunkBytes);
    expect(replies).toEqual(['[1]', jsonReply(TOO_LARGE), '["a",[]]']);
  }
});
