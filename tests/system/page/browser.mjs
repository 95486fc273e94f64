// A headless Chromium for the page: found on PATH, or named by CHROMIUM.
import { createRequire } from 'node:module';
import { accessSync, constants, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const tools = createRequire(new URL('../../../target/tools/', import.meta.url));
const { chromium } = tools('playwright-core');
const axe = readFileSync(tools.resolve('axe-core/axe.min.js'), 'utf8');

function program() {
  if (process.env.CHROMIUM) return process.env.CHROMIUM;
  for (const place of (process.env.PATH ?? '').split(delimiter)) {
    const path = join(place, 'chromium');
    try {
      accessSync(path, constants.X_OK);
      return path;
    } catch {}
  }
  throw new Error('there is no chromium on PATH: apt install chromium, or set CHROMIUM');
}

export function launch() {
  // As root it does not start with its sandbox.
  const root = process.getuid?.() === 0 ? ['--no-sandbox'] : [];
  return chromium.launch({
    executablePath: program(),
    chromiumSandbox: root.length === 0,
    args: [
      ...root,
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
    ],
  });
}

// What keeps people from reading or using the page, each in one line.
export async function obstacles(page) {
  // The page forbids scripts that are not its own; this one comes from outside of it.
  if (await page.evaluate(() => !globalThis.axe)) await page.evaluate(axe);
  const found = await page.evaluate(() => globalThis.axe.run(document));
  return found.violations.flatMap((rule) =>
    rule.nodes.map((node) => `${rule.id}: ${node.html.slice(0, 160)}: ${node.failureSummary}`),
  );
}

export const path = (name) => fileURLToPath(new URL(name, import.meta.url));
