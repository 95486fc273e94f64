// Keeps pages open and tells each change of what they show, as one line of JSON.
// A line of input, such as ["click", "text=Confirm"], calls that method of the first page.
// usage: node follow.mjs URL…
import { createInterface } from 'node:readline';
import { launch } from './browser.mjs';

const browser = await launch();
const context = await browser.newContext({ locale: 'en-GB', ignoreHTTPSErrors: true });
for (const [number, address] of process.argv.slice(2).entries()) {
  const page = await context.newPage();
  const say = (what) => console.log(JSON.stringify({ page: number, at: Date.now(), ...what }));
  await page.exposeFunction('told', say);
  page.on('pageerror', (error) => say({ error: String(error) }));
  page.on('console', (line) => line.type() === 'error' && say({ console: line.text() }));
  const observe = () => {
    let last = '';
    // What a reader would notice, and what must survive a change under his hands.
    const look = () => {
      const text = (place) => document.querySelector(place)?.textContent ?? '';
      const now = {
        address: location.href,
        first: text('h1'),
        title: document.title,
        from: text('#from'),
        lost: text('#lost'),
        mood: document.querySelector('.verdict')?.dataset.mood ?? '',
        struck: [...document.querySelectorAll('.services h3')].some(
          (one) => getComputedStyle(one).textDecorationLine === 'line-through',
        ),
        lead: text('.lead'),
        refusal: text('#refusal'),
        problems: text('.problems'),
        open: text('.open'),
        rows: [...document.querySelectorAll('tr[id]')].map((one) => one.id + ' ' + one.querySelector('td[class]').textContent),
        user: text('nav form'),
        groups: [...document.querySelectorAll('.services h3')].map((one) => one.textContent),
        unfolded: document.querySelector('#earlier')?.open ?? false,
        focused: document.activeElement.textContent,
      };
      const line = JSON.stringify(now);
      if (line !== last) globalThis.told(now);
      last = line;
    };
    const whole = { subtree: true, childList: true, characterData: true, attributes: true };
    new MutationObserver(look).observe(document.documentElement, whole);
    document.querySelector('header a')?.focus();
    look();
  };
  // Again at each address that the page goes to.
  page.on('load', () => page.evaluate(observe).catch(() => {}));
  await page.goto(address);
}
// Whoever has started this ends it by closing its input.
for await (const line of createInterface({ input: process.stdin })) {
  const [method, ...words] = JSON.parse(line);
  await context.pages()[0][method](...words).catch((error) => console.log(JSON.stringify({ error: `${error}` })));
}
await browser.close();
