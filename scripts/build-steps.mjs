/** The steps of the build, as arguments for Node.js. build.mjs runs all of them, and dev.mjs those of the bundle. */
export const ROLLDOWN = 'node_modules/rolldown/bin/cli.mjs';

export const BUNDLE_STEPS = [
  // The compiler is itself WebAssembly, and optimizing it would cost more than its few runs.
  { title: 'compiling the SIMD kernels', args: ['--liftoff-only', 'scripts/compile-kernels.mjs'] },
  { title: 'stripping types', args: ['scripts/transpile.mjs'] },
  { title: 'bundling', args: [ROLLDOWN, '-c'] },
];

export const DECLARATIONS_STEP = {
  title: 'writing type declarations',
  args: ['scripts/declarations.mjs'],
};
