/** Playwright, which `npm run test:long` installs: see package.json here. */
export { type Browser, chromium, type Page } from 'playwright-core';
