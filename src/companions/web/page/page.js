// Live updates for the status page, which also works without this script.
(() => {
  const main = document.querySelector('main');
  const lost = document.getElementById('lost');
  const news = document.getElementById('news');
  const icon = document.querySelector('link[rel=icon]');
  // The server sends an event each second. Reconnect after this many milliseconds without one: the
  // node may have lost power without closing the connection.
  const SILENCE = 3000;
  // After this many milliseconds, which is longer than a takeover, what the page shows is the past.
  const STALE = 5000;
  // After this many milliseconds, give up on the address and try the nodes' own addresses.
  const GONE = 10000;
  const { version } = document.querySelector('h1').dataset;
  let source, asked, refused, tried = 0, heard = Date.now();

  // Patches `old` to match `now`, preserving focus, selection, scroll position, open details and
  // typed text.
  const become = (old, now) => {
    for (const { name } of [...old.attributes])
      if (name !== 'open' && !now.hasAttribute(name)) old.removeAttribute(name);
    for (const { name, value } of now.attributes)
      if (name !== 'open' && old.getAttribute(name) !== value) old.setAttribute(name, value);
    let at = old.firstChild;
    for (const next of [...now.childNodes]) {
      const same = next.id && [...old.children].find((child) => child.id === next.id);
      if (same && same !== at) {
        // Move the element with the same id into position.
        old.insertBefore(same, at);
        at = same;
      }
      const alike = at && at.nodeName === next.nodeName && (at.id || '') === (next.id || '');
      if (!alike) {
        old.insertBefore(next, at);
        continue;
      }
      if (at.nodeType === 1) become(at, next);
      else if (at.data !== next.data) at.data = next.data;
      at = at.nextSibling;
    }
    while (at) {
      const gone = at;
      at = at.nextSibling;
      gone.remove();
    }
  };

  const show = (html) => {
    const now = document.createElement('main');
    now.innerHTML = html;
    const before = document.querySelector('h1').textContent;
    for (const { name, value } of main.attributes) now.setAttribute(name, value);
    become(main, now);
    const first = document.querySelector('h1');
    // Reload on a new version: its style sheet and script may differ.
    if (first.dataset.version !== version) location.reload();
    document.title = first.dataset.title;
    if (icon.getAttribute('href') !== first.dataset.icon) icon.href = first.dataset.icon;
    if (first.textContent !== before) news.textContent = first.textContent;
  };

  // Each new connection begins with the whole page, which undoes this.
  const showAsPast = () => {
    const first = document.querySelector('h1');
    if (first.textContent === lost.dataset.headline) return;
    Object.assign(first.closest('.verdict').dataset, { mood: 'alarm', stale: 'lost' });
    first.className = '';
    first.textContent = news.textContent = lost.dataset.headline;
    document.title = lost.dataset.title;
    icon.href = lost.dataset.icon;
    connect();
  };

  const connect = () => {
    if (source) source.close();
    asked = Date.now();
    source = new EventSource('/follow?lang=' + main.dataset.lang + (main.dataset.follow || ''));
    const hear = () => {
      heard = Date.now();
      clearTimeout(refused);
      refused = 0;
      if (lost.textContent) lost.textContent = '';
    };
    source.addEventListener('alive', hear);
    source.addEventListener('page', (event) => {
      hear();
      show(event.data);
    });
    source.onerror = () => {
      // The response was not an event stream, probably because a login is needed. Delay the reload,
      // to avoid a tight loop if the server always refuses.
      if (source.readyState !== EventSource.CLOSED || refused) return;
      const again = () => (refused = 0);
      refused = setTimeout(() => fetch(location.href).then(() => location.reload(), again), 5000);
    };
  };

  // This page at the nodes' own addresses: [node, URL].
  const elsewhere = () =>
    JSON.parse(document.getElementById('from').dataset.pages)
      .map(([node, host]) => [node, new URL(`//${host}${location.pathname}${location.search}`, location)])
      .filter(([, url]) => url.host !== location.host);

  const failOver = () => {
    tried = Date.now();
    const options = { mode: 'no-cors', cache: 'no-store', signal: AbortSignal.timeout(SILENCE) };
    const answers = ([, url]) => fetch(new URL('/page.js', url), options).then(() => url);
    const go = (url) => Date.now() - heard >= GONE && location.replace(url);
    Promise.any(elsewhere().map(answers)).then(go, () => {});
  };

  setInterval(() => {
    const now = Date.now();
    if (now - heard < SILENCE) return;
    if (!lost.textContent) {
      const style = { dateStyle: 'medium', timeStyle: 'short', hourCycle: 'h23' };
      const time = new Date(heard).toLocaleString(main.dataset.lang, style);
      lost.textContent = lost.dataset.text.replace('{0}', time);
      // Offer links too, because a script cannot reach a node with an untrusted certificate.
      if (elsewhere().length) lost.append(' ', lost.dataset.nodes);
      for (const [node, url] of elsewhere()) {
        const link = { href: url, textContent: `${node} (${url.hostname})` };
        lost.append(' ', Object.assign(document.createElement('a'), link));
      }
    }
    if (now - heard >= STALE) showAsPast();
    if (now - heard >= GONE && now - tried >= SILENCE) failOver();
    if (now - asked >= SILENCE / 2) connect();
  }, 500);
  connect();
})();
