/** The buffer in which the arguments of a script's command are assembled. */
import { describe, expect, test } from 'vitest';
import { RequestBuffer } from '../../src/lua/host/request-buffer.js';

function put(request: RequestBuffer, ...words: string[]): string {
  request.begin();
  for (const word of words) request.addText(word);
  const { args } = request;
  return Array.from({ length: args.count }, (_, i) => args.text(i)).join(' ');
}

describe("a script's request buffer", () => {
  test('holds the arguments of the last command, whatever it held before', () => {
    const request = new RequestBuffer();
    expect(put(request, 'GET', 'k')).toBe('GET k');
    expect(put(request, 'GET', 'longer')).toBe('GET longer');
    expect(put(request, 'SET', 'k', 'v')).toBe('SET k v');
    expect(put(request, 'GET')).toBe('GET');
    expect(put(request, '', 'k')).toBe(' k');
    expect(put(request, 'GET', 'k')).toBe('GET k');
  });

  test('formats numbers in any position, also at the end of its buffer', () => {
    const numbers = [7, -0, -12, 2 ** 53 - 1, 1.5];
    for (const padding of [0, 4090]) {
      const request = new RequestBuffer();
      request.addNumber(1);
      request.addText('x'.repeat(padding));
      for (const n of numbers) request.addNumber(n);
      expect(request.name).toBe('1');
      const texts = numbers.map((_, i) => request.args.text(i + 2));
      expect(texts).toEqual(['7', '0', '-12', '9007199254740991', '1.5']);
    }
  });

  test('keeps its arguments while it grows, and after a large one', () => {
    const request = new RequestBuffer();
    const large = 'x'.repeat(3_000_000);
    expect(put(request, 'SET', 'k', large)).toBe(`SET k ${large}`);
    expect(put(request, 'SET', 'k', 'v')).toBe('SET k v');
    expect(put(request, large)).toBe(large);
    expect(put(request, large, 'k')).toBe(`${large} k`);
  });
});
