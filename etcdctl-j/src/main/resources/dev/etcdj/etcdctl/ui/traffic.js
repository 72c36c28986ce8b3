// Who keeps the cluster busy: the top lists and the slow requests.
import { Panel, Poller, get } from './api.js';
import { badge, detail, element, empty, field, find, keyLink, meter, name, note, table } from './dom.js';
import { UNKNOWN, bytes, clock, count, plural, rate, seconds } from './format.js';

/**
 * These types are the output of `top --by` and `slow` with `-w json`.
 * @typedef {{reads: number, writes: number, request_bytes: number, response_bytes: number}} Traffic
 * @typedef {Traffic & {name: string, rate: number, estimated: boolean, sum: boolean, example: string}} Sender
 * @typedef {{by: 'client' | 'user' | 'prefix' | 'key', seconds: number, total: Traffic, entries: Sender[], at?: string}} Senders
 * @typedef {{key: string, range_end: string}} KeyRange
 * @typedef {{address: string, user: string, member: string}} Caller
 * @typedef {Caller & {watchers: number, backlog_revisions: number, stalled_seconds: number, sent_bytes: number, ranges: KeyRange[]}} Stream
 * @typedef {{by: 'watcher', streams: number, watchers: number, entries: Stream[]}} Streams
 * @typedef {{by: 'lease', leases: number, entries: {id: string, ttl: number, keys: number, prefix: string}[]}} Leases
 * @typedef {{request_bytes: number, response_bytes: number, response_count: number}} Sizes
 * @typedef {Caller & KeyRange & Sizes & {time: string, seconds: number, method: string, content: string, error: string, stages: Record<string, number>}} SlowRequest
 * @typedef {{threshold_seconds: number, total: number, requests: SlowRequest[], notes: string[]}} SlowRequests
 */

const INTERVAL_MILLIS = 5000;
const SHOWN_STAGES = 3;
const TITLES = { client: 'Client', user: 'User', prefix: 'Prefix', key: 'Key' };

/** @param {Caller} caller */
const client = ({ user, address }) => name(user ? `${user}@${address}` : address);

/** @param {KeyRange} range */
function keyRange({ key, range_end: end }) {
  if (end === '') return key ? keyLink(key) : UNKNOWN;
  if (end === '\\x00') return key === end || key === '' ? 'all keys' : name(`from ${key}`);
  const isPrefix = end === key.slice(0, -1) + String.fromCharCode(key.charCodeAt(key.length - 1) + 1);
  return isPrefix ? element('span', {}, keyLink(key), name('*')) : name(`[${key}, ${end})`);
}

/**
 * @param {Senders} ranking
 * @param {string} order
 */
export function senders({ by, at, seconds: window, total, entries }, order) {
  if (entries.length === 0) return [empty(at ? 'No requests are recorded for that minute.' : 'No requests came in the last minute.')];
  /** @param {Traffic} traffic */
  const weight = traffic => (order === 'bytes' ? traffic.request_bytes + traffic.response_bytes : traffic.reads + traffic.writes);
  /** @param {Sender} sender */
  const share = sender => weight(sender) / Math.max(1, weight(total));
  return [
    table(at ? 'Top list of that minute' : 'Top list', entries, [
      {
        title: TITLES[by],
        kind: 'long',
        cell: row => [
          row.name === '' ? '(none)' : by === 'key' || by === 'prefix' ? keyLink(row.name) : name(row.name),
          row.sum && element('span', { class: 'muted' }, ' (sum)'),
          (by === 'client' || by === 'user') && detail(row.example),
        ],
      },
      { title: 'Rate', kind: 'number', cell: row => element('strong', {}, `${(order === 'bytes' ? bytes : rate)(row.rate)}/s`) },
      { title: 'Reads', kind: 'number', cell: row => count(row.reads) },
      { title: 'Writes', kind: 'number', cell: row => count(row.writes) },
      { title: 'Bytes', kind: 'number', cell: row => bytes(row.request_bytes + row.response_bytes) },
      { title: 'Share', kind: 'number', cell: row => [`${row.estimated ? '~' : ''}${count(100 * share(row))} %`, meter(share(row), false)] },
    ]),
    note(`${at ? 'Over' : 'Last'} ${count(window)} s, all members. The rate is that of the last seconds if it is higher.` +
      (entries.some(row => row.estimated) ? ' ~ marks estimates.' : '')),
  ];
}

/** @param {Streams} ranking */
function streams(ranking) {
  if (ranking.entries.length === 0) return [empty('No client watches.')];
  return [
    table('Watch streams', ranking.entries, [
      { title: 'Client', cell: row => [client(row), detail(`on ${row.member}`)] },
      {
        title: 'Watches',
        kind: 'long',
        cell: row => [row.ranges[0] ? keyRange(row.ranges[0]) : UNKNOWN, row.watchers > 1 && detail(`and ${count(row.watchers - 1)} more`)],
      },
      { title: 'Revisions behind', kind: 'number', cell: row => count(row.backlog_revisions) },
      { title: 'Stalled', kind: 'number', cell: row => (row.stalled_seconds > 0 ? badge(seconds(row.stalled_seconds), 'warning') : 'no') },
      { title: 'Sent', kind: 'number', cell: row => bytes(row.sent_bytes) },
    ]),
    note(`${plural(ranking.streams, 'stream')} with ${plural(ranking.watchers, 'watcher')} in all.`),
  ];
}

/** @param {Leases} ranking */
function leases(ranking) {
  if (ranking.entries.length === 0) return [empty('No lease holds a key.')];
  return [
    table('Leases', ranking.entries, [
      { title: 'Lease', cell: row => name(row.id) },
      { title: 'Prefix of its keys', kind: 'long', cell: row => (row.prefix ? keyLink(row.prefix) : UNKNOWN) },
      { title: 'Keys', kind: 'number', cell: row => count(row.keys) },
      { title: 'TTL', kind: 'number', cell: row => seconds(row.ttl) },
    ]),
    note(`${plural(ranking.leases, 'lease')} in all.`),
  ];
}

export function pollTop() {
  const panel = new Panel('top', { unsupported: 'These members keep no top lists. etcdctl-j top --by prefix can sample their writes.' });
  const order = field('#top-order');
  const poller = new Poller(INTERVAL_MILLIS, () => {
    const by = field('#top-by :checked').value;
    order.disabled = by === 'watcher' || by === 'lease';
    /** @type {Promise<(Senders | Streams | Leases) & {notes: string[]}>} */
    const reading = get('top', { by, order: order.value });
    return panel.load(reading, ranking => panel.show(
      ...(ranking.by === 'watcher' ? streams(ranking) : ranking.by === 'lease' ? leases(ranking) : senders(ranking, order.value)),
      ...ranking.notes.map(note)));
  });
  find('#top > header').addEventListener('change', () => {
    panel.invalidate();
    poller.now();
  });
  return poller;
}

/** @type {import('./dom.js').Column<SlowRequest>[]} */
const SLOW_COLUMNS = [
  { title: 'Began', cell: row => element('time', { datetime: row.time, title: row.time }, began(new Date(row.time))) },
  { title: 'Took', kind: 'number', cell: row => element('strong', {}, seconds(row.seconds)) },
  { title: 'Member', cell: row => row.member },
  { title: 'Method', cell: row => element('span', { title: row.content }, row.method.slice(row.method.lastIndexOf('/') + 1)) },
  { title: 'Key or range', kind: 'long', cell: row => [keyRange(row), row.error !== '' && element('span', { class: 'detail critical' }, row.error)] },
  { title: 'Client', cell: client },
  { title: 'In', kind: 'number', cell: row => bytes(row.request_bytes) },
  { title: 'Out', kind: 'number', cell: row => `${row.response_count > 1 ? `${plural(row.response_count, 'key')}, ` : ''}${bytes(row.response_bytes)}` },
  {
    title: 'Longest stages',
    cell: row => Object.entries(row.stages).sort(([, a], [, b]) => b - a).slice(0, SHOWN_STAGES)
      .map(([stage, time]) => `${stage} ${seconds(time)}`).join(', '),
  },
];

/** @param {Date} time */
function began(time) {
  const isToday = time.toDateString() === new Date().toDateString();
  return `${isToday ? '' : `${time.toLocaleDateString('en-GB', { day: 'numeric', month: 'short' })} `}${clock(time.getTime())}`;
}

export function pollSlowRequests() {
  const panel = new Panel('slow', { unsupported: 'These members only log them. Search their logs for “took too long”.' });
  return new Poller(INTERVAL_MILLIS, () => panel.load(get('slow'), (/** @type {SlowRequests} */ slow) => panel.show(
    slow.requests.length === 0
      ? empty(`No request has taken more than ${seconds(slow.threshold_seconds)} since the members started.`)
      : table('Slow requests', slow.requests, SLOW_COLUMNS),
    slow.total > slow.requests.length && note(`The latest ${count(slow.requests.length)} of ${count(slow.total)} since the members started.`),
    ...slow.notes.map(note))));
}
