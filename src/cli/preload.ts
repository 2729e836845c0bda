/**
 * Runs before the server is imported: loads the server from the code cache. The build's cache fits only the
 * Node.js version that built it. Other versions, from 22.8 on, keep a compile cache of their own.
 * That cache is placed inside the package, because write access to it allows running code in the
 * server.
 */
import Module from 'node:module';
import { setFlagsFromString } from 'node:v8';
import { builtFile } from '../platform/built-file.js';
import { IS_NODE } from '../platform/runtime.js';
import { loadCached } from './code-cache.js';
import { isDebuggerRequested } from './debugger.js';

// V8 accepts cached code only under the flags that it was made with. This flag has already taken
// effect, so it can be reset.
if (IS_NODE) setFlagsFromString('--max-old-space-size=0');

// Node.js and debuggers find a source map only for a file that Node.js has loaded itself.
const needsSourceMaps = process.sourceMapsEnabled || isDebuggerRequested();

if (IS_NODE && !needsSourceMaps && !loadCached(builtFile('server.cjs'))) {
  const newer = Module as { enableCompileCache?(folder: string): void };
  newer.enableCompileCache?.(builtFile('../node_modules/.cache/respd'));
}
