// Goes from the first page to that of the watched services, as a person would, and prints what it
// shows as one line of JSON. With a file it leaves a picture there.
// usage: node watches.mjs ADDRESS [PICTURE]
import { launch, obstacles } from './browser.mjs';

const [address, picture] = process.argv.slice(2);
const browser = await launch();
const page = await browser.newPage({ viewport: { width: 1100, height: 900 } });
const found = [];
page.on('pageerror', (error) => found.push(`${error}`));
await page.goto(address);
await page.click('a[href^="/watches"]');
// It follows by itself: the time until the next question runs.
const next = () => document.querySelector('tbody tr').lastChild.textContent;
const before = await page.locator('tbody tr').first().locator('td').last().textContent();
while ((await page.evaluate(next)) === before) await page.waitForTimeout(100);
const shown = await page.evaluate(() => {
  const ink = getComputedStyle(document.body).color;
  const isGrey = (colour) => {
    const [red, green, blue] = colour.match(/[\d.]+/g).map(Number);
    return colour === ink || Math.max(red, green, blue) - Math.min(red, green, blue) < 20;
  };
  const isColoured = (one) => {
    const { color, backgroundColor } = getComputedStyle(one);
    return !isGrey(color) || !isGrey(backgroundColor);
  };
  return {
    first: document.querySelector('h1').textContent,
    rows: [...document.querySelectorAll('tbody tr')].map((row) => row.innerText),
    coloured: [...document.querySelectorAll('h1, td, th')].filter(isColoured).map((one) => one.innerText),
  };
});
if (picture) await page.screenshot({ path: picture, fullPage: true });
found.push(...(await obstacles(page)));
console.log(JSON.stringify({ ...shown, obstacles: found }));
await browser.close();
