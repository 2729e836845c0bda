/** A library server turns an error of its background work into a warning. In these tests it fails the run. */
function rethrow(warning: Error & { code?: string }): void {
  if (warning.code === 'RESPD_BACKGROUND_ERROR') throw warning;
}

// This file runs again for each test file of a shared process.
if (!process.listeners('warning').some(({ name }) => name === rethrow.name))
  process.on('warning', rethrow);
