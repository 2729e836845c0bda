export default {
  globalSetup: 'respd/jest',
  setupFiles: ['respd/jest/isolate'],

  // NestJS consists of ES modules, so ts-jest produces them too.
  preset: 'ts-jest/presets/default-esm',
  moduleNameMapper: { '^(\\..*)\\.js$': '$1' },
  roots: ['test'],
};
