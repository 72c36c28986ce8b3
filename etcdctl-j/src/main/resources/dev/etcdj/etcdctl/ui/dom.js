// Builds the page's elements. A string always becomes a text node: nothing here parses markup.

/** @typedef {Node | string | false | undefined} Child */

/**
 * @template Row
 * @typedef {object} Column
 * @property {string} title
 * @property {(row: Row) => Child | Child[]} cell
 * @property {'number' | 'long'} [kind] a number is aligned right, and a long text wraps
 */

/**
 * @param {string} tag
 * @param {Record<string, string>} attributes
 * @param {...Child} children
 */
export function element(tag, attributes, ...children) {
  const created = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) created.setAttribute(name, value);
  created.append(...present(children));
  return created;
}

/** @param {Child[]} children */
const present = children => children.filter(child => child !== false && child !== undefined);

/**
 * Returns an element of index.html.
 * @param {string} selector
 */
export function find(selector) {
  const found = document.querySelector(selector);
  if (!(found instanceof HTMLElement)) throw new Error(`the page has no ${selector}`);
  return found;
}

/**
 * Returns a form field of index.html.
 * @param {string} selector
 */
export const field = selector => /** @type {HTMLInputElement | HTMLSelectElement} */ (find(selector));

/**
 * Sets a text unless it is unchanged, so that a screen reader announces only changes.
 * @param {HTMLElement} target
 * @param {string} text
 */
export function setText(target, text) {
  if (target.textContent !== text) target.textContent = text;
}

/**
 * Replaces the children of `parent`, and keeps the keyboard's focus and the scroll position.
 * An element that can have the focus needs a `data-id` that is the same in both versions.
 * @param {HTMLElement} parent
 * @param {...Child} children
 */
export function replace(parent, ...children) {
  const focused = parent.contains(document.activeElement) && document.activeElement?.getAttribute('data-id');
  const { scrollTop = 0, scrollLeft = 0 } = parent.querySelector('.scroll') ?? {};
  parent.replaceChildren(...present(children));
  parent.querySelector('.scroll')?.scrollTo(scrollLeft, scrollTop);
  if (!focused) return;
  const again = [...parent.querySelectorAll('[data-id]')].find(child => child.getAttribute('data-id') === focused);
  const target = again ?? parent.querySelector('[data-id]');
  if (target instanceof HTMLElement) target.focus({ preventScroll: again !== undefined });
}

/**
 * @param {string} label
 * @param {() => void} action
 * @param {Record<string, string>} attributes
 */
export function button(label, action, attributes = {}) {
  const created = element('button', { type: 'button', 'data-id': label, ...attributes }, label);
  created.addEventListener('click', action);
  return created;
}

/**
 * Returns a table whose first column names the rows.
 * @template Row
 * @param {string} label
 * @param {Row[]} rows
 * @param {Column<Row>[]} columns
 */
export function table(label, rows, columns) {
  const head = columns.map(column => element('th', { scope: 'col', class: column.kind ?? '' }, column.title));
  const body = rows.map(row => element('tr', {}, ...columns.map((column, index) => element(
    index === 0 ? 'th' : 'td',
    { class: column.kind ?? '', ...(index === 0 && { scope: 'row' }) },
    ...[column.cell(row)].flat(),
  ))));
  // The focus lets the keyboard scroll it.
  return element('div', { class: 'scroll', tabindex: '0', role: 'group', 'aria-label': label, 'data-id': label },
    element('table', { 'aria-label': label }, element('thead', {}, element('tr', {}, ...head)), element('tbody', {}, ...body)));
}

/** @param {...Child} children */
export const empty = (...children) => element('p', { class: 'empty' }, ...children);

/** @param {string} text */
export const note = text => element('p', { class: 'note' }, text);

/** @param {string} text */
export const name = text => element('span', { class: 'name' }, text);

/** @param {string | undefined} text a second line in a cell */
export const detail = text => (text ? element('span', { class: 'detail' }, text) : undefined);

/**
 * @param {string} text
 * @param {string} tone ok, warning, critical or empty
 */
export const badge = (text, tone) => element('span', { class: `badge ${tone}` }, text);

/**
 * Returns a bar for a figure that stands beside it as text.
 * @param {number} share from 0 to 1
 * @param {boolean} isLimit whether a full bar is a problem
 */
export function meter(share, isLimit) {
  const fill = element('span', {});
  fill.style.width = `${Math.min(100, 100 * share || 0)}%`;
  const tone = !isLimit || share < 0.8 ? '' : share < 0.95 ? 'warning' : 'critical';
  return element('span', { class: `meter ${tone}`, 'aria-hidden': 'true' }, fill);
}

/**
 * Returns the address of a place in the key browser.
 * @param {{prefix: string, key?: string, revision?: string, start?: string}} place
 */
export const keysUrl = place => `#keys?${new URLSearchParams(Object.entries(place).filter(([, value]) => value))}`;

/**
 * Returns a link that opens a prefix, and the key of that name if there is one.
 * @param {string} prefix
 */
export const keyLink = prefix => element('a', { class: 'name', href: keysUrl({ prefix }), 'data-id': prefix }, prefix);
