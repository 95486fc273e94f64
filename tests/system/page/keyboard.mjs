// Logs in, moves a group to another node and logs out, with the keyboard alone.
// usage: node keyboard.mjs URL USER PASSWORD GROUP NODE
import { launch, obstacles } from './browser.mjs';

const [address, user, password, group, node] = process.argv.slice(2);
const browser = await launch();
const page = await (await browser.newContext({ locale: 'en-GB', ignoreHTTPSErrors: true })).newPage();
await page.goto(address);

// What has the focus, by its words, and whether one can see that it has it.
const focused = () =>
  page.evaluate(() => {
    const one = document.activeElement;
    const near = one.closest('article, header') ?? one.closest('form');
    const label = one.labels?.[0]?.textContent ?? one.textContent;
    const seen = getComputedStyle(one).outlineStyle !== 'none';
    return { label: label.trim(), seen, near: near?.textContent ?? '' };
  });

async function press(label, near = '') {
  for (let tabs = 0; tabs < 80; tabs += 1) {
    const one = await focused();
    if (one.label.startsWith(label) && one.near.includes(near)) {
      if (!one.seen) throw new Error(`nobody sees that ${label} has the focus`);
      return;
    }
    await page.keyboard.press('Tab');
  }
  throw new Error(`the Tab key does not reach ${label}: ${await page.textContent('body')}`);
}

async function follow(label, near) {
  await press(label, near);
  const loaded = page.waitForNavigation();
  await page.keyboard.press('Enter');
  await loaded;
  const found = await obstacles(page);
  if (found.length > 0) throw new Error(`${page.url()}: ${found.join('\n')}`);
}

await follow('Log in');
await press('User');
await page.keyboard.type(user);
await press('Password');
await page.keyboard.type(password);
await follow('Log in', 'Password');
await follow(`Move to ${node}`, group);
console.log(await page.textContent('main'));
await follow('Confirm');
const there = `${group} on ${node}`;
await page.waitForFunction(
  (there) => [...document.querySelectorAll('h3')].some((one) => one.textContent === there),
  there,
  { timeout: 20_000 },
);
console.log(await page.textContent('main'));
await follow('Log out');
await press('Log in');
await browser.close();
