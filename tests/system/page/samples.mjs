// Opens every sample page in Chromium, in each width and both themes, and tells what keeps people
// from reading it: one line each. With a second directory it leaves pictures there instead.
// usage: node samples.mjs PAGES [PICTURES]
import { execFileSync } from 'node:child_process';
import { createServer } from 'node:http';
import { mkdirSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { launch, obstacles, path as beside } from './browser.mjs';

const [pages, pictures] = process.argv.slice(2);
const SIZES = { phone: [390, 844], desk: [1000, 760], wall: [1920, 1080] };
// As the daemon sends them: src/companions/web/routes.rs.
const POLICY =
  "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; " +
  "img-src 'self' data:; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";
const TYPES = { css: 'text/css', js: 'text/javascript', html: 'text/html; charset=utf-8' };

const server = createServer((request, response) => {
  const name = new URL(request.url, 'http://localhost').pathname.slice(1);
  if (name === 'follow') {
    response.writeHead(200, { 'content-type': 'text/event-stream' });
    const alive = setInterval(() => response.write('event: alive\ndata:\n\n'), 1000);
    response.on('close', () => clearInterval(alive));
  } else if (readdirSync(pages).includes(name)) {
    const type = TYPES[name.split('.').pop()];
    response.writeHead(200, { 'content-type': type, 'content-security-policy': POLICY });
    response.end(readFileSync(join(pages, name)));
  } else {
    response.writeHead(404).end();
  }
});
await new Promise((done) => server.listen(0, '127.0.0.1', done));
const address = `http://127.0.0.1:${server.address().port}`;
if (pictures) process.env.FONTCONFIG_FILE = beside('fonts.conf');
const browser = await launch();

const viewport = (size) => ({ width: SIZES[size][0], height: SIZES[size][1] });

// Where a complaint comes from.
let place = '';

async function tab(options = {}) {
  const page = await browser.newPage(options);
  page.on('console', (line) => console.log(`${place}: ${line.text()}`));
  page.on('pageerror', (error) => console.log(`${place}: ${error}`));
  return page;
}

// With one problem the page needs no scrolling on a wall.
const FIT = ['well', 'dead-node', 'failing-service', 'two-owners', 'cut-off'];

// All in one tab: a new one is a new process, whose start costs more than looking at the page.
async function look() {
  const page = await tab();
  let count = 0;
  for (const file of readdirSync(pages).filter((name) => name.endsWith('.html')).sort()) {
    place = file;
    await page.goto(`${address}/${file}`);
    if (FIT.some((name) => file.startsWith(`${name}.`))) {
      await page.setViewportSize(viewport('wall'));
      const excess = await page.evaluate(() => document.documentElement.scrollHeight - innerHeight);
      if (excess > 0) console.log(`${file}: ${excess} pixels higher than a wall's screen`);
    }
    await page.evaluate(() => document.querySelectorAll('details').forEach((one) => (one.open = true)));
    for (const [size, theme] of [['phone', 'light'], ['desk', 'dark'], ['wall', 'light']]) {
      place = `${file}, ${size}, ${theme}`;
      await page.setViewportSize(viewport(size));
      await page.emulateMedia({ colorScheme: theme });
      for (const found of await obstacles(page)) console.log(`${place}: ${found}`);
      const excess = await page.evaluate(
        () => document.documentElement.scrollWidth - document.documentElement.clientWidth,
      );
      if (excess > 0) console.log(`${place}: ${excess} pixels wider than the screen`);
      count += 1;
    }
  }
  console.log(`looked at ${count}`);
}

// Name of the picture, page, size, theme, and whether scripts run.
const PICTURES = [
  ['well-phone', 'well.en.html', 'phone', 'light', true],
  ['well-phone.es', 'well.es.html', 'phone', 'light', true],
  ['well-wall', 'well.en.html', 'wall', 'light', true],
  ['dead-node-phone', 'dead-node.en.html', 'phone', 'dark', true],
  ['failing-service', 'failing-service.es.html', 'desk', 'light', true],
  ['failing-wall', 'failing-service.en.html', 'wall', 'light', true],
  ['two-owners-wall', 'two-owners.en.html', 'wall', 'dark', true],
  ['two-owners-phone', 'two-owners.es.html', 'phone', 'light', true],
  ['without-javascript', 'dead-node.es.html', 'desk', 'dark', false],
  ['logged-in', 'logged-in.en.html', 'desk', 'light', true],
  ['watches', 'watches.en.html', 'desk', 'light', true],
];

async function draw() {
  mkdirSync(pictures, { recursive: true });
  for (const [name, file, size, theme, javaScriptEnabled] of PICTURES) {
    place = name;
    const page = await tab({ viewport: viewport(size), colorScheme: theme, javaScriptEnabled });
    await page.goto(`${address}/${file}`);
    const path = join(pictures, `${name}.png`);
    const picture = await page.screenshot();
    const few = ['--speed', '1', '--nofs', '--strip', '24', '-'];
    writeFileSync(path, execFileSync('pngquant', few, { input: picture, maxBuffer: 1 << 24 }));
    console.log(`${path}: ${statSync(path).size} bytes`);
    await page.close();
  }
}

await (pictures ? draw() : look());
await browser.close();
server.closeAllConnections();
server.close();
