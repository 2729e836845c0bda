/**
 * Imported first by the program. The build has cached the server's code for its own Node.js. Another one,
 * from 22.8 on, keeps a cache by itself: in the package, if it may write there, for whoever can change the
 * cache can run code in the server.
 */
import Module from 'node:module';
import { setFlagsFromString } from 'node:v8';
import { builtFile } from '../platform/built-file.js';
import { IS_NODE } from '../platform/runtime.js';
import { loadCached } from './code-cache.js';
import { isDebuggerRequested } from './debugger.js';

// V8 takes cached code only under the flags that it was made with. This one has done its work by now.
if (IS_NODE) setFlagsFromString('--max-old-space-size=0');

// Node.js and debuggers find a source map only for a file that Node.js has loaded itself.
const needsSourceMaps = process.sourceMapsEnabled || isDebuggerRequested();

if (IS_NODE && !needsSourceMaps && !loadCached(builtFile('server.cjs'))) {
  const newer = Module as { enableCompileCache?(folder: string): void };
  newer.enableCompileCache?.(builtFile('../node_modules/.cache/respd'));
}
