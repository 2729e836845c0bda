/** Every case in every scenario of the matrix (scenarios.ts). */
import { describe } from 'vitest';
import { testScenarios } from './scenarios.js';
import { CASES } from './workload.js';

describe('all commands', () =>
  testScenarios({ cases: [...CASES.core, ...CASES.modules], randomSteps: 1200 }));
