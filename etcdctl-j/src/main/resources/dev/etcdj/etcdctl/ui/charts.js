// The line charts, and what all charts share. They draw on a canvas. ECharts' tooltips are made of
// markup, so they are not used: the figures under the pointer appear in the page's own elements.
import { element, find, replace } from './dom.js';
import { bytes, clock, compact, count, plural, rate, seconds } from './format.js';

const MIN_SPAN_MILLIS = 30_000;
const MAX_SPAN_MILLIS = 600_000;

/** Samples that are further apart are not joined. */
const MAX_GAP_MILLIS = 15_000;

/** The label of a mark that is closer to the last one than this allows is left out. */
const MAX_MARK_LABELS = 24;

export const Units = {
  BYTES: { format: bytes, axisFormat: bytes, step: 1 },
  COUNT: { format: count, axisFormat: compact, step: 1 },
  RATE: { format: rate, axisFormat: compact, step: 1 },
  SECONDS: { format: seconds, axisFormat: seconds, step: 0.001 },
};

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

/**
 * @typedef {import('./format.js').Format} Format
 * @typedef {{time: number, value?: number}} Point a point without a value interrupts its line
 * @typedef {{name: string, points: Point[]}} Line
 * @typedef {{start: number, end: number, label: string}} Mark trouble has a label, and a plain event has none
 */

/**
 * @typedef {object} Unit
 * @property {Format} format
 * @property {Format} axisFormat
 * @property {number} step the least distance of two ticks on the value axis
 */

/**
 * @typedef {object} Plot
 * @property {number} from
 * @property {number} to
 * @property {Line[]} lines
 * @property {Unit} unit
 * @property {boolean} [peaks] whether the legend has the highest values instead of the latest
 * @property {Mark[]} [marks]
 * @property {number} [chosen] a time that gets a vertical line
 */

/** @param {Line} line */
function peak({ points }) {
  const known = points.flatMap(point => point.value ?? []);
  return known.length > 0 ? Math.max(...known) : undefined;
}

/**
 * A point covers the time before it.
 * @param {Line} line
 * @param {number} time
 */
function valueAt({ points }, time) {
  const point = points.find(one => one.time >= time) ?? points.at(-1);
  return point && Math.abs(point.time - time) <= MAX_GAP_MILLIS ? point.value : undefined;
}

/**
 * Returns a series that draws events as triangles on the time axis, and trouble as labelled bands.
 * @param {Plot} plot
 */
function markSeries({ from, to, marks = [], chosen }) {
  const trouble = marks.filter(mark => mark.label).map(mark => ({ ...mark, start: Math.max(from, mark.start) }));
  const red = color('critical');
  let labelled = -Infinity;
  const starts = trouble.map(({ start, label }) => {
    const show = start - labelled > (to - from) / MAX_MARK_LABELS;
    if (show) labelled = start;
    return { xAxis: start, lineStyle: { color: red, type: 'solid', opacity: 0.35 }, label: { show, color: red, opacity: 1, formatter: () => label } };
  });
  const cursor = chosen === undefined ? [] : [{ xAxis: chosen, lineStyle: { color: color('text'), type: 'dashed' }, label: { show: false } }];
  return {
    type: 'scatter',
    silent: true,
    symbol: 'triangle',
    symbolSize: 6,
    symbolOffset: [0, 4],
    color: color('muted'),
    data: marks.filter(mark => !mark.label).map(mark => [mark.start, 0]),
    markLine: { silent: true, symbol: 'none', z: 1, label: { fontSize: 10, distance: 2 }, data: [...starts, ...cursor] },
    markArea: { silent: true, z: -1, itemStyle: { color: color('critical-fill') }, data: trouble.map(({ start, end }) => [{ xAxis: start }, { xAxis: end }]) },
  };
}

/** One line for each member. */
export class LineChart {
  #canvas;
  #legend;
  #chart;

  /** @type {Plot | undefined} */
  #plot;

  /** The time under the pointer. @type {number | undefined} */
  #pointed;

  /** @param {string} id of the element with the chart and its legend */
  constructor(id) {
    this.#canvas = find(`#${id} > .chart`);
    this.#legend = find(`#${id} > .legend`);
    this.#chart = createChart(this.#canvas, () => this.#plot && this.draw(this.#plot));
    this.#chart.on('updateAxisPointer', event => {
      this.#pointed = /** @type {{axesInfo: {value: number}[]}} */ (event).axesInfo[0]?.value;
      this.#showLegend();
    });
  }

  /** @param {(time: number) => void} chosen called for a click on the chart */
  onClick(chosen) {
    this.#chart.getZr().on('click', ({ offsetX, offsetY }) => {
      if (this.#plot && this.#chart.containPixel('grid', [offsetX, offsetY])) chosen(this.#chart.convertFromPixel({ xAxisIndex: 0 }, offsetX));
    });
  }

  /** @param {Plot} plot */
  draw(plot) {
    this.#plot = plot;
    const { from, to, lines, unit } = plot;
    const label = { color: color('muted'), fontSize: 11, hideOverlap: true };
    const axisLine = { lineStyle: { color: color('line') } };
    const isLong = to - from > MAX_SPAN_MILLIS;
    const series = lines.map(({ points }, index) => ({
      type: 'line',
      silent: true,
      showAllSymbol: true,
      symbolSize: 3,
      color: color(`series-${index % SERIES_COLORS}`),
      lineStyle: { width: isLong ? 1.2 : 1.6, type: LINE_TYPES[index % LINE_TYPES.length] },
      data: points.map(({ time, value }, i) => ({
        value: [time, value ?? null],
        // A point between two gaps has no line.
        symbol: (points[i - 1]?.value ?? points[i + 1]?.value) === undefined ? 'circle' : 'none',
      })),
    }));
    this.#chart.setOption({
      animation: false,
      title: {
        show: lines.every(line => peak(line) === undefined),
        text: 'Nothing measured yet',
        left: 'center',
        top: '35%',
        textStyle: { color: label.color, fontSize: 12, fontWeight: 'normal' },
      },
      grid: { left: 50, right: 26, top: plot.marks ? 16 : 8, bottom: 26 },
      xAxis: {
        type: 'time',
        min: from,
        max: to,
        splitNumber: isLong ? 5 : 2,
        axisLine,
        axisTick: axisLine,
        axisLabel: { ...label, margin: 12, formatter: isLong ? '{HH}:{mm}' : clock },
        axisPointer: { show: true, snap: false, triggerTooltip: false, label: { show: false } },
      },
      yAxis: {
        type: 'value',
        min: 0,
        splitNumber: 3,
        minInterval: unit.step,
        splitLine: axisLine,
        axisLabel: { ...label, formatter: unit.axisFormat },
      },
      series: [...series, markSeries(plot)],
    }, { replaceMerge: 'series' });
    const peaks = lines.map(line => `${line.name} ${peak(line) === undefined ? 'unknown' : unit.format(peak(line))}`);
    const marks = plot.marks ? ` It has ${plural(plot.marks.length, 'mark')}, listed under “What happened”.` : '';
    this.#canvas.setAttribute('aria-label', `Line chart. Highest values since ${clock(from)}: ${peaks.join(', ')}.${marks}`);
    this.#showLegend();
  }

  #showLegend() {
    if (!this.#plot) return;
    const { lines, unit, peaks, to } = this.#plot;
    const pointed = this.#pointed;
    const entries = lines.map((line, index) => {
      const swatch = element('span', { class: 'swatch' });
      swatch.style.color = `var(--series-${index % SERIES_COLORS})`;
      swatch.style.borderTopStyle = LINE_TYPES[index % LINE_TYPES.length] ?? 'solid';
      const value = pointed === undefined && peaks ? peak(line) : valueAt(line, pointed ?? to);
      return element('li', {}, swatch, element('span', { class: 'muted' }, `${line.name} `), unit.format(value));
    });
    const when = pointed === undefined ? peaks && 'Highest:' : `At ${clock(pointed)}:`;
    replace(this.#legend, when && element('li', { class: 'muted' }, when), ...entries);
  }
}

/** @typedef {{time: number, values: Map<string, number | undefined>}} Sample */

/** A chart of the samples that the page has taken in the last ten minutes. */
export class LiveChart {
  #chart;
  #unit;

  /** @type {Sample[]} */
  #samples = [];

  /**
   * @param {string} id of the section
   * @param {Unit} unit
   */
  constructor(id, unit) {
    this.#chart = new LineChart(id);
    this.#unit = unit;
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
    this.#chart.draw({
      from: Math.min(this.#samples[0]?.time ?? Infinity, sample.time - MIN_SPAN_MILLIS),
      to: sample.time,
      unit: this.#unit,
      lines: [...sample.values.keys()].map(name => ({ name, points: this.#samples.map(({ time, values }) => ({ time, value: values.get(name) })) })),
    });
  }
}
