/** The Prometheus text exposition format. */
import { expect, test } from 'vitest';
import { Metrics } from '../../src/web/metrics/metric-set.js';

test('labels and help texts are escaped, and special values have their names', () => {
  const metrics = new Metrics();
  metrics.gauge('a', 'one\\two\n"three"', Number.NaN);
  metrics.add('counter', 'empty', 'No samples.', []);
  metrics.add('summary', 'b', 'B.', [
    [{ x: '\\"\n', y: '' }, Number.POSITIVE_INFINITY],
    [{}, Number.NEGATIVE_INFINITY, '_sum'],
  ]);
  expect(metrics.render().text).toBe(String.raw`# HELP redis_a one\\two\n"three"
# TYPE redis_a gauge
redis_a NaN

# HELP redis_b B.
# TYPE redis_b summary
redis_b{x="\\\"\n",y=""} +Inf
redis_b_sum -Inf
`);
  expect(() => metrics.gauge('a', 'Again.', 1)).toThrow('added twice');
});
