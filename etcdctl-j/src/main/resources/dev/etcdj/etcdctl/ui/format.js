// Numbers as the page shows them. A figure that is not known is a dash.

export const UNKNOWN = '–';

const WHOLE = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const SHORT = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });
const COMPACT = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 });
const BYTE_UNITS = ['B', 'kB', 'MB', 'GB', 'TB'];

/** @typedef {(value: number | undefined) => string} Format */

/** @type {Format} */
export const count = value => (value === undefined ? UNKNOWN : WHOLE.format(value));

/** @type {Format} */
export const compact = value => (value === undefined ? UNKNOWN : COMPACT.format(value));

/** @type {Format} */
export const rate = value => (value !== undefined && value > 0 && value < 10 ? value.toFixed(1) : count(value));

/** Uses the decimal units of etcdctl. @type {Format} */
export const bytes = value => {
  if (value === undefined) return UNKNOWN;
  let unit = 0;
  for (; value >= 999.5 && unit < BYTE_UNITS.length - 1; unit++) value /= 1000;
  return `${SHORT.format(value)} ${BYTE_UNITS[unit]}`;
};

/** @type {Format} */
export const seconds = value => {
  if (value === undefined) return UNKNOWN;
  if (value < 0.9995) return `${SHORT.format(value * 1000)} ms`;
  if (value < 120) return `${SHORT.format(value)} s`;
  if (value < 7200) return `${WHOLE.format(value / 60)} min`;
  return value < 172_800 ? `${WHOLE.format(value / 3600)} h` : `${WHOLE.format(value / 86_400)} d`;
};

/**
 * @param {number} amount
 * @param {string} noun in the singular
 */
export const plural = (amount, noun) => `${count(amount)} ${noun}${amount === 1 ? '' : 's'}`;

/**
 * Returns the local time of day.
 * @param {number | string} time
 */
export const clock = time => new Date(time).toLocaleTimeString('en-GB');
