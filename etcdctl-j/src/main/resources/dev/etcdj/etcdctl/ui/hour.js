// The last hour, as the members have recorded it: charts, what happened, and who was busiest at a chosen time.
import { Panel, Poller, get } from './api.js';
import { LineChart, Units } from './charts.js';
import { badge, button, element, empty, field, find, note, setText } from './dom.js';
import { clock, count, plural, seconds } from './format.js';
import { senders } from './traffic.js';

/**
 * HourView of HourPanel.java. Its timeline is the history in the output of `doctor -w json`.
 * @typedef {{start: number, end: number, [figure: string]: number | undefined}} Sample
 * @typedef {{kind: string, trouble: boolean, start: string, end?: string, over: boolean, summary: string, evidence: string[], next: string}} Entry
 * @typedef {{members: {name: string, samples: Sample[]}[], timeline: {from: string, to: string, entries: Entry[], notes: string[]}}} Hour
 */

/** @typedef {import('./charts.js').Mark & {entry: Entry}} EntryMark */

const INTERVAL_MILLIS = 10_000;
const MIN_SPAN_MILLIS = 60_000;
const MAX_ENTRIES = 200;

/** A longer time between two samples means that the member was down. */
const MAX_GAP_MILLIS = 1000;

/** The figures of each chart, by their names in a sample. @type {Record<string, Record<string, [string, import('./charts.js').Unit]>>} */
const FIGURES = {
  latency: {
    writes: ['Writes, 99th percentile', Units.SECONDS],
    reads: ['Reads, 99th percentile', Units.SECONDS],
    fsyncs: ['WAL fsync, 99th percentile', Units.SECONDS],
    gcPause: ['GC pauses in 10 s', Units.SECONDS],
  },
  errors: {
    errors: ['Failed requests per second', Units.RATE],
    refusals: ['Refused requests per second', Units.RATE],
    slowRequests: ['Slow requests per second', Units.RATE],
  },
  growth: {
    inUseBytes: ['Store in use', Units.BYTES],
    liveBytes: ['Live keys and values', Units.BYTES],
    keys: ['Number of keys', Units.COUNT],
    residentBytes: ['Resident memory', Units.BYTES],
  },
  load: {
    requests: ['Requests per second', Units.RATE],
    watchLag: ['Watch lag in revisions', Units.COUNT],
  },
};

/**
 * @param {Sample[]} samples
 * @param {string} figure
 */
const points = (samples, figure) => samples.flatMap((sample, i) => {
  const point = { time: sample.end, value: sample[figure] };
  return sample.start - (samples[i - 1]?.end ?? Infinity) > MAX_GAP_MILLIS ? [{ time: sample.start }, point] : [point];
});

/**
 * Numbers the trouble in the order in which it began.
 * @param {Hour} hour
 * @returns {EntryMark[]}
 */
function marksOf({ timeline }) {
  let number = 0;
  return timeline.entries.map(entry => ({
    entry, start: Date.parse(entry.start), end: Date.parse(entry.end ?? timeline.to), label: entry.trouble ? String(++number) : '',
  }));
}

class HourPanel {
  #panel = new Panel('hour', {
    unsupported: 'These members keep no history: they run etcd, or an earlier etcd-j. The charts below begin when you open the page.',
  });
  #timeline = new Panel('timeline');
  #past = new Panel('past');
  #details = find('#hour-details');
  #summary = find('#hour-summary');
  #routine = /** @type {HTMLInputElement} */ (find('#routine'));

  #charts = Object.entries(FIGURES).map(([id, figures]) => {
    const select = field(`#${id} select`);
    select.append(...Object.entries(figures).map(([value, [title]]) => element('option', { value }, title)));
    select.addEventListener('change', () => this.#draw());
    const chart = new LineChart(id);
    chart.onClick(time => this.#choose(time));
    return { chart, select, figures };
  });

  /** @type {Hour | undefined} */
  #hour;

  /** The time of the shown ranking. @type {number | undefined} */
  #chosen;

  poller = new Poller(INTERVAL_MILLIS, async () => {
    const error = await this.#panel.load(get('hour'), (/** @type {Hour} */ hour) => this.#show(hour));
    if (error && !this.#panel.section.classList.contains('stale')) {
      this.#details.hidden = true;
      setText(this.#summary, '');
    }
    return error;
  });

  constructor() {
    this.#routine.addEventListener('change', () => this.#list());
    find('#past > header').addEventListener('change', () => {
      this.#past.invalidate();
      this.#rank();
    });
  }

  /** @param {Hour} hour */
  #show(hour) {
    this.#hour = hour;
    this.#details.hidden = false;
    const trouble = marksOf(hour).filter(mark => mark.entry.trouble);
    const open = trouble.filter(mark => !mark.entry.over).length;
    const verdict = trouble.length === 0 ? 'No trouble recorded' : plural(trouble.length, 'problem');
    const state = open > 0 ? `, ${count(open)} not over` : trouble.length > 0 ? `, over since ${clock(Math.max(...trouble.map(mark => mark.end)))}` : '';
    setText(this.#summary, verdict + state);
    this.#summary.className = open > 0 ? 'critical' : trouble.length > 0 ? 'warning' : 'ok';
    setText(find('#hour-span'), `recorded from ${clock(hour.timeline.from)} to ${clock(hour.timeline.to)}`);
    this.#panel.show(...hour.timeline.notes.map(text => element('p', { class: 'notice' }, text)));
    const latest = trouble.at(-1);
    const chosen = this.#chosen ?? (latest && this.#middle(latest));
    // In a page that stays open, the chosen time would leave the hour.
    this.#chosen = chosen && Math.max(chosen, Date.parse(hour.timeline.from));
    this.#draw();
    this.#list();
    this.#rank();
  }

  /**
   * Trouble may have begun before the hour.
   * @param {EntryMark} mark
   */
  #middle({ start, end }) {
    return (Math.max(start, this.#hour ? Date.parse(this.#hour.timeline.from) : start) + end) / 2;
  }

  /** @param {number} time */
  #choose(time) {
    this.#chosen = time;
    this.#past.invalidate();
    this.#draw();
    this.#rank();
  }

  #draw() {
    if (!this.#hour) return;
    const { members, timeline } = this.#hour;
    const to = Date.parse(timeline.to);
    const from = Math.min(Date.parse(timeline.from), to - MIN_SPAN_MILLIS);
    const marks = marksOf(this.#hour).slice(-MAX_ENTRIES);
    for (const { chart, select, figures } of this.#charts) {
      const lines = members.map(({ name, samples }) => ({ name, points: points(samples, select.value) }));
      chart.draw({ from, to, lines, unit: figures[select.value]?.[1] ?? Units.COUNT, peaks: true, marks, chosen: this.#chosen });
    }
  }

  #list() {
    if (!this.#hour) return;
    const marks = marksOf(this.#hour).filter(({ entry }) => this.#routine.checked || !['compaction', 'snapshot'].includes(entry.kind));
    const items = marks.map((mark, index) => this.#item(mark, index)).slice(-MAX_ENTRIES).reverse();
    this.#timeline.show(
      items.length === 0
        ? empty('The members have recorded no trouble and no restart.')
        : element('ul', { class: 'scroll', tabindex: '0', 'aria-label': 'What happened', 'data-id': 'timeline' }, ...items),
      marks.length > items.length && note(`The latest ${count(items.length)} of ${count(marks.length)}. etcdctl-j doctor -w json has all.`));
  }

  /**
   * @param {EntryMark} mark
   * @param {number} index
   */
  #item(mark, index) {
    const { entry, start, end, label } = mark;
    return element('li', { class: 'finding' },
      element('span', { class: 'when' },
        button(clock(start), () => this.#choose(this.#middle(mark)), { class: 'link', title: 'Show who was busiest', 'data-id': `entry ${index}` }),
        label ? badge(label, 'critical') : element('span', { class: 'muted', 'aria-hidden': 'true' }, '▴')),
      element('div', {},
        element('p', {}, element(entry.trouble ? 'strong' : 'span', {}, entry.summary), ' ',
          entry.over ? end > start && badge(`over after ${seconds((end - start) / 1000)}`, '') : badge('not over', 'critical')),
        ...entry.evidence.map(line => element('p', { class: 'muted' }, line)),
        entry.next !== '' && element('p', {}, entry.kind === 'keys-lost' ? 'Undo: ' : 'More: ', element('code', {}, entry.next))));
  }

  #rank() {
    if (!this.#hour || this.#chosen === undefined || document.hidden) return;
    const { members, timeline } = this.#hour;
    // The last seconds are in no ranking yet.
    const time = Math.min(this.#chosen, ...members.flatMap(({ samples }) => samples.slice(-1).map(({ start, end }) => (start + end) / 2)));
    const order = field('#past-order').value;
    setText(find('#past-title'), `Busiest at ${clock(time)}`);
    /** @type {Promise<import('./traffic.js').Senders & {notes: string[]}>} */
    const reading = get('past', { time: String(Math.round(time)), by: field('#past-by').value, order });
    this.#past.load(reading, ranking => this.#past.show(...senders(ranking, order),
      ...ranking.notes.filter(text => !timeline.notes.includes(text)).map(note)));
  }
}

export const pollHour = () => new HourPanel().poller;
