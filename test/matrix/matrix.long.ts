/** Every case in every scenario of the matrix (scenarios.ts). */
import { describe } from 'vitest';
import { testScenarios } from './scenarios.js';
import { CASES } from './workload.js';

describe('all commands', () =>
  testScenarios({ cases: [...CASES.core, ...CASES.modules], randomSteps: 1200 }));

describe('JSON writes that create their paths', () =>
  testScenarios({
    cases: CASES.deepPaths,
    randomSteps: 40,
    settings: { 'json-auto-create-deep-paths': true },
  }));
