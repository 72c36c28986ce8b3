// The checks of ../ui, which has started the members:  node ui.mjs ROOT PORT ORACLE_DIR
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { Gateway, MARKUP, base64, fill, fillWithObjects, fillWithOddities, load, stalledWatch } from './data.mjs';

/** @typedef {import('playwright-core').Page} Page */

// Only require() searches NODE_PATH.
const { chromium } = createRequire(import.meta.url)('playwright-core');
const root = process.argv[2];
const ports = [0, 10, 20, 30].map(offset => Number(process.argv[3]) + offset);
const oracle = process.argv[4];
const first = new Gateway(ports[0]);
const etcd = new Gateway(ports[3]);
const pictures = process.env.UI_PICTURES;
let passed = 0;
let failed = 0;

/**
 * @param {string} name
 * @param {() => Promise<unknown>} body
 */
async function check(name, body) {
  try {
    await body();
    passed++;
    console.log(`ok ${name}`);
  } catch (error) {
    failed++;
    console.log(`FAILED ${name}: ${error.message}`);
  }
}

/**
 * Starts the command, and returns it with the address that it prints.
 * @param {number} port
 * @param {...string} flags
 */
async function startUi(port, ...flags) {
  // On a busy machine, the first call of a new JVM can take longer than the default timeouts.
  const timeouts = ['--dial-timeout=30s', '--command-timeout=30s'];
  const child = spawn(`${root}/bin/etcdctl-j`, ['ui', `--endpoints=127.0.0.1:${port}`, ...timeouts, ...flags], { stdio: ['ignore', 'pipe', 'pipe'] });
  process.on('exit', () => child.kill());
  for await (const url of createInterface({ input: child.stdout })) return { child, url };
  throw new Error(`etcdctl-j ui printed no address: ${await child.stderr.toArray()}`);
}

const starting = startUi(ports[0]);
const startingOnEtcd = startUi(ports[3]);
const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM,
  args: ['--disable-background-networking', '--disable-component-update', '--disable-sync', '--disable-quic', '--disable-gpu',
    '--no-proxy-server', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1'],
});
const context = await browser.newContext({ viewport: { width: 1360, height: 960 }, colorScheme: 'light' });
context.setDefaultTimeout(60_000);

/** Exceptions and violations of the Content-Security-Policy. @type {string[]} */
const problems = [];
/** @type {import('playwright-core').Request[]} */
const requests = [];
context.on('weberror', error => problems.push(String(error.error().stack)));
context.on('console', message => message.type() === 'error' && !message.text().startsWith('Failed to load resource') && problems.push(message.text()));
context.on('request', request => requests.push(request));

/** @type {Page} */
const page = await context.newPage();

/**
 * Waits until an element shows `text`.
 * @param {string} selector
 * @param {string | RegExp} text
 */
async function sees(selector, text) {
  try {
    await page.locator(selector).filter({ hasText: text }).first().waitFor();
  } catch {
    throw new Error(`${selector} does not show ${text}, but: ${(await page.locator(selector).allInnerTexts()).join(' | ').slice(0, 500)}`);
  }
}

/**
 * Returns the rows of a table, each with its cells by the titles of their columns.
 * @param {string} name
 * @returns {Promise<Record<string, string>[]>}
 */
const rows = name => page.getByRole('table', { name, exact: true }).evaluate(table => {
  const [titles, ...body] = [...table.rows].map(row => [...row.cells].map(cell => cell.textContent));
  return body.map(cells => Object.fromEntries(titles.map((title, i) => [title, cells[i]])));
});

/**
 * Returns the output of etcd's own etcdctl.
 * @param {...string} args
 */
const etcdctl = (...args) => execFileSync(`${oracle}/etcdctl`,
  [`--endpoints=127.0.0.1:${ports[0]}`, '--dial-timeout=30s', '--command-timeout=30s', ...args], { encoding: 'utf8' });

/** @param {string} name */
async function picture(name) {
  if (!pictures) return;
  await page.mouse.move(0, 0);
  await sleep(300);
  await page.screenshot({ path: `${pictures}/${name}.png`, fullPage: true });
}

/** Waits until all members have applied the writes so far. They go to m1, but the page reads the leader's local state. */
const appliedByAll = () => Promise.all(ports.slice(0, 3).map(port => new Gateway(port).call('kv/range', { key: base64('/') })));

/**
 * @param {string} prefix
 * @param {string} revision
 */
async function browse(prefix, revision = '') {
  if (!await page.getByLabel('Prefix or key').isVisible()) await page.locator('#to-keys').click();
  await page.getByLabel('Prefix or key').fill(prefix);
  await page.getByLabel('At revision').fill(revision);
  await page.keyboard.press('Enter');
}

/** @param {string} name */
const choose = name => page.getByRole('radio', { name, exact: true }).check();

/**
 * The overview refreshes itself. A click is lost if its target moves or is replaced while the mouse button is down,
 * so the checks use the keyboard there.
 * @param {string} name
 */
const rankBy = name => page.getByRole('radio', { name, exact: true }).press('Space');

/**
 * Clicks in one task, because a finding that arrives moves a chart away from a position measured before.
 * @param {import('playwright-core').Locator} chart
 * @param {number} x from the right edge if it is negative
 * @param {number} y
 */
const clickChart = (chart, x, y) => chart.locator('canvas, svg').evaluate((canvas, at) => {
  const { left, right, top } = canvas.getBoundingClientRect();
  for (const type of ['mousemove', 'mousedown', 'mouseup', 'click']) {
    canvas.dispatchEvent(new MouseEvent(type, { bubbles: true, clientX: (at.x < 0 ? right : left) + at.x, clientY: top + at.y }));
  }
}, { x, y });

/**
 * Hides the tab for a while, and returns what it fetched meanwhile. Headless Chromium hides no tab, so the test says that it did.
 * The page itself keeps the list, because the browser reports a request some time after it was sent.
 * @param {number} millis
 */
const fetchedWhileHidden = millis => page.evaluate(async pause => {
  /** @param {boolean} value */
  const setHidden = value => {
    Object.defineProperty(document, 'hidden', { value, configurable: true });
    document.dispatchEvent(new Event('visibilitychange'));
  };
  const { fetch } = window;
  const fetched = [];
  window.fetch = (url, options) => {
    fetched.push(url);
    return fetch(url, options);
  };
  setHidden(true);
  await new Promise(resolve => setTimeout(resolve, pause));
  window.fetch = fetch;
  setHidden(false);
  return fetched;
}, millis);

const ui = await starting;

await check('without the token the page shows no data', async () => {
  await page.goto(new URL(ui.url).origin);
  await sees('#banner', 'no valid token');
  assert.equal(await page.locator('main').isVisible(), false);
  await page.goto('about:blank');
});

const watching = await stalledWatch(ports[0]);
await fill(first);
const loading = new AbortController();
const loaded = load(ports.slice(0, 3), loading.signal);

await check('the members and the leader are shown, and the token leaves the address', async () => {
  await page.goto(ui.url);
  await sees('#state', /^Leader m\d, 3 of 3 members healthy$/);
  assert.equal(await page.locator('#members tbody tr').filter({ hasText: 'follower' }).count(), 2);
  assert.doesNotMatch(page.url(), /token/);
});

await check('the page opens with the members, and says how many voters may fail', async () => {
  assert.equal(await page.locator('#overview-view section').first().getAttribute('id'), 'members');
  await sees('#members header', /1 voter may fail\s+3 of 3 voters responding, and a quorum needs 2/);
  const release = /etcd-j Version: (.*)/.exec(execFileSync(`${root}/bin/etcdctl-j`, ['--version'], { encoding: 'utf8' }))[1];
  for (const row of await rows('Members')) {
    assert.ok(row.Version.startsWith(`etcd-j ${release} `), row.Version);
    assert.match(row.Uptime, /^[\d.]+ (s|min)$/);
    assert.match(row.Memory, /^[\d.]+ [MG]B$/);
  }
});

await check('the treemap has the largest prefix first, and opens by keyboard and by mouse', async () => {
  await sees('#store tbody tr:first-child', /^\/registry\/events\/570/);
  await page.getByRole('button', { name: '/registry/events/', exact: true }).press('Enter');
  await sees('#store tbody tr:first-child', /^\/registry\/events\/batch\/450/);
  assert.ok(await page.evaluate(() => document.querySelector('#store').contains(document.activeElement)), 'the focus is lost');
  await page.locator('#store').getByRole('button', { name: 'All keys' }).press('Enter');
  await sees('#store tbody tr', '/registry/pods/');
  await clickChart(page.getByRole('img', { name: /^Treemap of \/registry\// }), 60, 80);
  await sees('#store-path [aria-current]', 'batch/');
  await page.locator('#store').getByRole('button', { name: 'All keys' }).press('Enter');
});

await check('the top lists name the hot key, the watcher and the lease', async () => {
  await rankBy('Watchers');
  await sees('#top [aria-label="Watch streams"] tr', '/registry/*');
  await rankBy('Leases');
  await sees('#top tbody tr', /\/registry\/events\/.*570/);
  await rankBy('Keys');
  await sees('#top tbody tr', '/registry/leases/kube-system/controller');
  await rankBy('Prefixes');
  await sees('#top tbody tr', /^\/registry\/leases\/kube-system\/[\d.]+\/s/);
});

await check('quotas and slow requests are listed', async () => {
  await sees('#quotas tbody tr', /\/registry\/events\/.*570 of 650/);
  await sees('#slow tbody tr', /(Put|Range|Txn)\/registry\/.*127\.0\.0\.1:\d+/);
});

await check('the charts have figures for the members', async () => {
  await sees('#requests .legend', /m1 [1-9].*m2 [1-9].*m3 [1-9]/);
  await sees('#fsync .legend', /m1 [\d.]+ m?s/);
  await sees('#lag', /revisions.*m1 [1-9].*m2 0/s);
});

await check('a page that has just been opened shows what the members recorded before', async () => {
  await page.reload();
  await sees('#latency .legend', /m1 [\d.]+ m?s/);
  await sees('#errors .legend', /m1 \d.*m2 \d.*m3 \d/);
  await page.getByLabel('Figure of the growth chart').selectOption('Number of keys');
  await sees('#growth .legend', /^Highest:m1 849m2 849m3 849$/);
  await sees('#timeline li', /m2 started/);
  await page.getByLabel('Compactions and snapshots').press('Space');
  await sees('#timeline li', /compacted/);
  await page.locator('#latency').getByRole('img', { name: /It has [1-9]\d* marks/ }).waitFor();
});

await check('a click on a chart shows the ranking of that time', async () => {
  await page.locator('#timeline li').filter({ hasText: 'm2 started' }).getByRole('button').dispatchEvent('click');
  const atStart = await page.locator('#past-title').innerText();
  await clickChart(page.locator('#load .chart'), -28, 60);
  await page.locator('#past-title').filter({ hasNotText: atStart }).waitFor();
  await sees('#past tbody tr', '/registry/');
  await page.getByLabel('What to rank at that time').selectOption('Clients');
  await sees('#past tbody tr', /^127\.0\.0\.1/);
});

if (pictures) {
  await sleep(20_000);
  await Promise.all([page.waitForResponse(/api\/findings/), page.locator('#examine').click()]);
  await picture('overview-light');
  const { y, height } = await page.locator('#store').boundingBox();
  await page.screenshot({ path: `${pictures}/ui.png`, fullPage: true, clip: { x: 0, y: 0, width: 1360, height: y + height + 10 } });
}

await check('the theme follows the system, and the choice overrides it', async () => {
  const background = () => page.evaluate(() => getComputedStyle(document.body).backgroundColor);
  const light = await background();
  await page.emulateMedia({ colorScheme: 'dark' });
  assert.notEqual(await background(), light);
  await picture('overview-dark');
  await page.getByLabel('Theme').selectOption('Light');
  assert.equal(await background(), light);
  await page.getByLabel('Theme').selectOption('Auto');
  await page.emulateMedia({ colorScheme: 'light' });
});

await check('a narrow window needs no sideways scrolling', async () => {
  await page.setViewportSize({ width: 400, height: 800 });
  await page.waitForFunction(() => document.documentElement.scrollWidth <= innerWidth);
  await picture('overview-narrow');
  await page.setViewportSize({ width: 1360, height: 960 });
});

loading.abort();
await loaded;
watching.destroy();
await fillWithOddities(first);
await fillWithObjects(first);
await appliedByAll();

await check("the members' columns are those of etcdctl", async () => {
  /** @param {number} size at least a megabyte */
  const bytes = size => (size < 1e9 ? `${Number((size / 1e6).toPrecision(3))} MB` : `${Number((size / 1e9).toPrecision(3))} GB`);
  // A member commits its store a while after the last write, so the sizes may still change.
  for (let attempt = 1; ; attempt++) {
    const { members } = JSON.parse(etcdctl('member', 'list', '--hex', '-w', 'json'));
    const statuses = JSON.parse(etcdctl('endpoint', 'status', '--cluster', '-w', 'json'));
    const expected = members.sort((a, b) => a.name.localeCompare(b.name)).map(({ name, clientURLs: [endpoint] }) => {
      const { header, leader, version, dbSize, dbSizeInUse, dbSizeQuota } = statuses.find(one => one.Endpoint === endpoint).Status;
      return [name, header.member_id === leader ? 'leader' : 'follower', endpoint, version, '0', bytes(dbSizeInUse), `${bytes(dbSize)} of ${bytes(dbSizeQuota)}`];
    });
    await page.waitForResponse(/api\/cluster/);
    const shown = (await rows('Members')).map(row =>
      [row.Member, row.Role, row.Endpoint, row.Version.split('API ')[1], row['Entries behind'], row['Store in use'], row['Size of quota']]);
    if (attempt === 10 || isDeepStrictEqual(shown, expected)) return assert.deepEqual(shown, expected);
  }
});

await check("a key's versions and their leases are those of etcdctl", async () => {
  const leases = [1, 2].map(() => etcdctl('lease', 'grant', '3600').split(' ')[1]);
  const revisions = [leases[0], '0', leases[1]].map(lease =>
    JSON.parse(etcdctl('put', '/registry/leases/held', 'x', `--lease=${lease}`, '-w', 'json')).header.revision);
  const expected = revisions.reverse().map(revision => {
    const fields = etcdctl('get', '/registry/leases/held', `--rev=${revision}`, '--hex', '-w', 'fields');
    const [version, changed, lease] = ['Version', 'ModRevision', 'Lease'].map(name => new RegExp(`"${name}" : (\\w+)`).exec(fields)[1]);
    return [`Version ${version}`, changed, /^0+$/.test(lease) ? '–' : lease];
  });
  await appliedByAll();
  await browse('/registry/leases/held');
  await sees('#history', `Created at revision ${revisions[2]}.`);
  assert.deepEqual((await rows('Versions')).map(row => [row.Version, row.Revision, row.Lease]), expected);
  await picture('leases');
  await page.locator('#to-overview').click();
  await rankBy('Leases');
  await sees('#top tbody tr', new RegExp(`^${leases[1]}/registry/leases/[a-z]*160 min$`));
});

await check('the key browser lists folders, and a large folder by pages', async () => {
  await browse('/registry/');
  await sees('#listing ul', /^configmaps\/deployments\/events\/leases\/minions\/pods\/secrets\/$/);
  await browse('/registry/events/batch/');
  await sees('#listing ul', /^job-0000.*job-0199$/);
  await page.getByRole('link', { name: 'Next page' }).press('Enter');
  await sees('#listing ul', /^job-0200.*job-0399$/);
  await page.getByRole('link', { name: 'Next page' }).press('Enter');
  await sees('#listing', /job-0400.*job-044950 keys from here on\.\s*$/);
});

await check('one listing skips at most eight large folders', async () => {
  await browse('/wide/');
  await sees('#listing ul', /^0000\/.*0007\/$/);
  await page.getByRole('link', { name: 'Next page' }).click();
  await sees('#listing ul', /^0008\/$/);
});

await check('the history goes back to the compaction, with differences', async () => {
  await browse('/registry/deployments/shop/');
  await page.getByRole('link', { name: 'web', exact: true }).press('Enter');
  await sees('#value pre', /"uid": 9007199254740993.*"replicas": 24/s);
  await choose('Differences');
  await sees('#value del', '"replicas": 23');
  await sees('#value ins', '"replicas": 24');
  await page.getByRole('button', { name: 'Load older versions' }).click();
  await sees('#history', 'A compaction has removed');
  await page.getByRole('button', { name: 'Compare with version 2', exact: true }).click();
  await sees('#value del', /"replicas": 2\s*$/);
  await picture('keys');
  await choose('Text');
});

await check('a Kubernetes object and its differences are shown as YAML and as JSON', async () => {
  await browse('/registry/pods/demo/web');
  await sees('#value pre', /kind: Pod.*image: "?web:1\.2/s);
  await sees('#value-summary', 'protobuf');
  await picture('object');
  await choose('Differences');
  await sees('#value del', /image: "?web:1\.1/);
  await picture('object-differences');
  await page.getByLabel('Notation').selectOption('JSON');
  await sees('#value ins', '"image": "web:1.2"');
  await page.getByLabel('Notation').selectOption('YAML');
  await choose('Text');
});

await check("a Secret's data reach the browser only on request, and an encrypted value says so", async () => {
  const before = requests.length;
  await browse('/registry/secrets/demo/db');
  await sees('#value pre', /password: "?\(hidden\)/);
  await picture('secret');
  await choose('Hex');
  await sees('#value .content', /Show data$/);
  await choose('Differences');
  await sees('#value .content', 'except perhaps in their hidden data');
  const values = requests.slice(before).filter(request => /api\/value.*secrets/.test(request.url()));
  assert.notEqual(values.length, 0);
  for (const request of values) assert.doesNotMatch(await (await request.response()).text(), /hunter|aHVudGVy|"hex"/);

  await page.getByRole('button', { name: 'Show data' }).press('Enter');
  await sees('#value del', base64('hunter1'));
  await sees('#value ins', base64('hunter2'));
  await choose('Text');
  await browse('/registry/secrets/demo/sealed');
  await sees('#value .notice', /encrypted.*aescbc/);
  await browse('/registry/secrets/demo/db');
  await sees('#value pre', '(hidden)');
});

await check('a deleted key is found at an older revision', async () => {
  const revision = await first.put('/gone', 'last words');
  await first.call('kv/deleterange', { key: base64('/gone') });
  await appliedByAll();
  await browse('/gone');
  await sees('#listing', 'No keys are here');
  await browse('/gone', revision);
  await sees('#value pre', 'last words');
  await browse('/gone', '1');
  await sees('#listing .problem', 'has been compacted');
});

await check('binary and large keys and values get a safe view', async () => {
  await browse('/odd/');
  await sees('#listing ul', /too long to open\)z$/);
  await page.getByRole('link', { name: String.raw`bytes\xff\n\\` }).click();
  await sees('#value pre', String.raw`\x02v1\xff`);
  await choose('Hex');
  await sees('#value pre', '6b 38 73 00 0a 02 76 31 ff');
  await picture('keys-binary');
  await choose('Text');
  await page.getByRole('link', { name: 'large' }).click();
  await sees('#value .content', /^Only the first 65,536 of 200,000 bytes are shown\.é{32768}$/);
});

await page.locator('#to-overview').click();

await check('keys without a slash are counted, and can be split at colons', async () => {
  await page.locator('#store').getByRole('button', { name: 'All keys' }).press('Enter');
  await sees('#store tbody tr', /^other keys7/);
  await page.getByLabel('Separators of the treemap').selectOption(':');
  await sees('#store tbody tr', /^session:7/);
  await browse('session:');
  await sees('#listing ul', /^user:$/);
  await page.getByLabel('Separators of the list').selectOption('/');
  await sees('#listing ul', /^session:user:0000/);
  await page.locator('#to-overview').click();
});

await check('a hidden tab sends no requests', async () => {
  assert.deepEqual(await fetchedWhileHidden(2500), []);
  await page.waitForRequest(/api\/cluster/);
});

let lost = '';

await check('a lost member is marked, and the doctor names it', async () => {
  lost = await page.locator('#members tbody tr').filter({ hasText: /^m[23]follower/ }).first().locator('th').innerText();
  execFileSync(`${root}/bin/cluster`, ['kill', lost.slice(1)]);
  await sees('#state', '2 of 3 members healthy');
  await sees('#members tbody tr', new RegExp(`^${lost}.*unreachable`));
  await sees('#tolerance', 'No further voter may fail');
  await sees('#findings li', `${lost} does not respond`);
  await sees('#hour > .content', `No history from ${lost}`);
  await sees('#timeline li', new RegExp(`connection to ${lost}.*not over`));
  await sees('#hour-summary', /\d not over/);
  await picture('incident');
});

await check('markup in keys and values stays text', async () => {
  await browse(`/odd/${MARKUP}/${MARKUP}`);
  await sees('#value pre', MARKUP);
  await page.locator('#to-overview').click();
  await page.locator('#store').getByRole('button', { name: 'All keys' }).press('Enter');
  await page.getByRole('button', { name: '/odd/', exact: true }).press('Enter');
  await page.getByRole('button', { name: `/odd/${MARKUP}/`, exact: true }).press('Enter');
  await sees('#store-path', MARKUP);
  await page.locator('#treemap').hover();
  await sees('#tile', MARKUP);
  await picture('markup');
  assert.deepEqual(await page.evaluate(() => [document.querySelectorAll('main img').length, window.injected]), [0, undefined]);
});

await check('a user sees only the keys of its role, and is told what it may not see', async () => {
  for (const name of ['root', 'shop']) {
    await first.call('auth/user/add', { name, password: 'secret' });
    await first.call('auth/role/add', { name });
    await first.call('auth/user/grant', { user: name, role: name });
  }
  await first.call('auth/role/grant', { name: 'shop', perm: { key: base64('/registry/pods/shop/'), range_end: base64('/registry/pods/shop0') } });
  await first.call('auth/enable', {});
  const limited = await startUi(ports[0], '--user=shop:secret');
  await page.goto(limited.url);
  for (const panel of ['#hour', '#store', '#top', '#slow']) await sees(panel, 'No permission');
  await sees('#members tbody tr', 'm1');
  assert.doesNotMatch(await page.locator('body').innerText(), /\/registry/);
  await picture('no-permission');
  await browse('/registry/');
  // The list of all keys, which comes first, is refused with the same text.
  await sees('#keys-path [aria-current]', 'registry/');
  await sees('#listing', 'No permission');
  await browse('/registry/pods/shop/');
  await sees('#listing', '90 keys in all');
});

await check('without a quorum the page says so, and still reads keys', async () => {
  execFileSync(`${root}/bin/cluster`, ['kill', lost === 'm2' ? '3' : '2']);
  await sees('#state', /^No leader/);
  await browse('/registry/pods/shop/web-0007');
  await sees('#value-summary', 'version 1, 5 kB');
  await page.locator('#to-overview').click();
  await sees('#members header', /Too few voters respond\s+1 of 3/);
  await picture('no-leader');
});

const onEtcd = await startingOnEtcd;

await check('against etcd the page says what is missing, and scans only on request', async () => {
  await etcd.putAll(['/a/1', '/a/2', '/b/1'], 10);
  await page.goto(onEtcd.url);
  await sees('#state', '1 of 1 member healthy');
  await sees('#tolerance', 'No voter may fail');
  await sees('#members tbody tr', /\d\.\d\.\d+[\d.]+ (s|min)[\d.]+ MB/);
  await sees('#hour', 'keep no history: they run etcd');
  assert.equal(await page.locator('#latency').isVisible(), false);
  await sees('#top', 'Not available');
  await sees('#slow', 'Not available');
  await picture('etcd');
  await page.getByRole('button', { name: 'Scan', exact: true }).press('Enter');
  await sees('#store tbody tr:first-child', /^\/a\/2/);
});

await check('the command ends on SIGTERM, and the page marks its data as old', async () => {
  onEtcd.child.kill();
  assert.equal((await once(onEtcd.child, 'exit'))[0], 0);
  await sees('#banner', 'does not respond');
  await sees('#members.stale', /Not updated since.*default/s);
  await picture('disconnected');
});

await check('the page had no error, used only its own server, and put the token into no URL', async () => {
  assert.deepEqual(problems, []);
  for (const request of requests) {
    assert.match(request.url(), /^http:\/\/127\.0\.0\.1:\d+\/(?!.*[?&]token)/);
    assert.equal(request.headers().referer || undefined, undefined);
  }
  assert.deepEqual(await context.cookies(), []);
});

await browser.close();
console.log(`${passed} passed, ${failed} failed`);
process.exit(failed === 0 ? 0 : 1);
