module.exports = {
  globalSetup: 'respd/jest',
  setupFiles: ['respd/jest/isolate'],
};
