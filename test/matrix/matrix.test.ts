// @slow
/** Every scenario of the matrix (scenarios.ts), each with a part of the cases. */
import { describe } from 'vitest';
import { testScenarios } from './scenarios.js';
import { CASES } from './workload.js';

describe('a tenth of the commands', () =>
  testScenarios({ cases: [...CASES.core, ...CASES.modules], randomSteps: 60, parts: 10 }));

describe('FLUSHALL', () => testScenarios({ cases: CASES.flushes, randomSteps: 0 }));
