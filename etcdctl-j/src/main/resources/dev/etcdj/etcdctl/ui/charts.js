// The line charts, and what all charts share. They draw on a canvas. ECharts' tooltips are made of
// markup, so they are not used: the figures under the pointer appear in the page's own elements.
import { element, find, replace } from './dom.js';
import { clock } from './format.js';

const MIN_SPAN_MILLIS = 30_000;
const MAX_SPAN_MILLIS = 600_000;

/** Samples that are further apart are not joined. */
const MAX_GAP_MILLIS = 15_000;

const SERIES_COLORS = 5;
const LINE_TYPES = /** @type {const} */ (['solid', 'dashed', 'dotted']);

/** @type {(() => void)[]} */
const redraws = [];

/** Draws all charts again, in the colors of the current theme. */
export function redrawCharts() {
  for (const redraw of redraws) redraw();
}

/**
 * Returns the current value of a color of style.css.
 * @param {string} name
 */
export function color(name) {
  const probe = document.body.appendChild(element('span', { hidden: '' }));
  probe.style.color = `var(--${name})`;
  const value = getComputedStyle(probe).color;
  probe.remove();
  return value;
}

/**
 * @param {HTMLElement} target
 * @param {() => void} redraw called when the theme changes
 */
export function createChart(target, redraw) {
  const chart = echarts.init(target);
  new ResizeObserver(() => target.clientWidth > 0 && chart.resize()).observe(target);
  redraws.push(redraw);
  return chart;
}

/** @typedef {{time: number, values: Map<string, number | undefined>}} Sample */

/** One line for each member, over the last ten minutes. */
export class LineChart {
  #canvas;
  #legend;
  #chart;
  #format;
  #axisFormat;
  #step;

  /** @type {Sample[]} */
  #samples = [];

  /** The sample under the pointer. @type {Sample | undefined} */
  #pointed;

  /**
   * @param {string} id of the section
   * @param {import('./format.js').Format} format
   * @param {import('./format.js').Format} axisFormat
   * @param {number} step the least distance of two marks on the value axis
   */
  constructor(id, format, axisFormat, step) {
    this.#canvas = find(`#${id} > .chart`);
    this.#legend = find(`#${id} > .legend`);
    this.#format = format;
    this.#axisFormat = axisFormat;
    this.#step = step;
    this.#chart = createChart(this.#canvas, () => this.#draw());
    this.#chart.on('updateAxisPointer', event => {
      const time = /** @type {{axesInfo: {value: number}[]}} */ (event).axesInfo[0]?.value;
      this.#pointed = time === undefined ? undefined : this.#samples.find(sample => sample.time >= time);
      this.#showLegend();
    });
  }

  /** Forgets all samples. */
  clear() {
    this.#samples = [];
  }

  /** @param {Sample} sample */
  add(sample) {
    const last = this.#samples.at(-1);
    if (last?.time === sample.time) return;
    if (last && sample.time - last.time > MAX_GAP_MILLIS) this.#samples.push({ time: last.time + 1, values: new Map() });
    this.#samples = this.#samples.filter(({ time }) => time < sample.time && time >= sample.time - MAX_SPAN_MILLIS);
    this.#samples.push(sample);
    this.#draw();
  }

  #names() {
    return [...this.#samples.at(-1)?.values.keys() ?? []];
  }

  #draw() {
    const first = this.#samples[0];
    const last = this.#samples.at(-1);
    if (!first || !last) return;
    const label = { color: color('muted'), fontSize: 11, hideOverlap: true };
    const line = { lineStyle: { color: color('line') } };
    this.#chart.setOption({
      animation: false,
      title: {
        show: !this.#samples.some(sample => [...sample.values.values()].some(value => value !== undefined)),
        text: 'Nothing measured yet',
        left: 'center',
        top: '35%',
        textStyle: { color: label.color, fontSize: 12, fontWeight: 'normal' },
      },
      grid: { left: 50, right: 26, top: 8, bottom: 22 },
      xAxis: {
        type: 'time',
        min: Math.min(first.time, last.time - MIN_SPAN_MILLIS),
        max: last.time,
        splitNumber: 2,
        axisLine: line,
        axisTick: line,
        axisLabel: { ...label, formatter: clock },
        axisPointer: { show: true, snap: true, triggerTooltip: false, label: { show: false } },
      },
      yAxis: {
        type: 'value',
        min: 0,
        splitNumber: 3,
        minInterval: this.#step,
        splitLine: line,
        axisLabel: { ...label, formatter: this.#axisFormat },
      },
      series: this.#names().map((name, index) => ({
        type: 'line',
        silent: true,
        // A sample between two gaps has no line.
        symbol: 'circle',
        symbolSize: 2.5,
        showAllSymbol: true,
        color: color(`series-${index % SERIES_COLORS}`),
        lineStyle: { width: 1.6, type: LINE_TYPES[index % LINE_TYPES.length] },
        data: this.#samples.map(sample => [sample.time, sample.values.get(name) ?? null]),
      })),
    }, { replaceMerge: 'series' });
    const peaks = this.#names().map(name => {
      const known = this.#samples.flatMap(sample => sample.values.get(name) ?? []);
      return `${name} ${known.length > 0 ? this.#format(Math.max(...known)) : 'unknown'}`;
    });
    this.#canvas.setAttribute('aria-label', `Line chart. Highest values since ${clock(first.time)}: ${peaks.join(', ')}.`);
    this.#showLegend();
  }

  #showLegend() {
    const sample = this.#pointed ?? this.#samples.at(-1);
    const entries = this.#names().map((name, index) => {
      const swatch = element('span', { class: 'swatch' });
      swatch.style.color = `var(--series-${index % SERIES_COLORS})`;
      swatch.style.borderTopStyle = LINE_TYPES[index % LINE_TYPES.length] ?? 'solid';
      return element('li', {}, swatch, element('span', { class: 'muted' }, `${name} `), this.#format(sample?.values.get(name)));
    });
    replace(this.#legend, ...entries, this.#pointed && element('li', { class: 'muted' }, `at ${clock(this.#pointed.time)}`));
  }
}
