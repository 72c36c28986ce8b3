// One version of a value: as text, as a hex dump, or as its differences from another version.
import { Panel, get } from './api.js';
import { element, empty, field, find, note, replace, setText } from './dom.js';
import { bytes, count, plural } from './format.js';

/**
 * @typedef {import('./keys.js').KeyVersion} KeyVersion
 * @typedef {{bytes: number, shownBytes: number, binary: boolean, text: string, hex: string}} ValueText
 */

/** The comparison gives up beyond this many changed lines, because its time grows with their square. */
const MAX_CHANGED_LINES = 2000;

const CONTEXT_LINES = 3;
const MAX_INDENT_LEVELS = 40;

export class ValuePanel {
  #panel = new Panel('value', { denied: 'This user may not read this key.' });

  /** @type {{key: string, version: KeyVersion, base: KeyVersion | undefined} | undefined} */
  #shown;

  constructor() {
    find('#value-view').addEventListener('change', () => this.#read());
  }

  hide() {
    this.#panel.invalidate();
    this.#panel.section.hidden = true;
    this.#panel.content.replaceChildren();
  }

  chooseDifferences() {
    /** @type {HTMLInputElement} */ (find('#value-view [value=changes]')).checked = true;
  }

  /**
   * @param {string} key
   * @param {KeyVersion} version
   * @param {KeyVersion | undefined} base what the differences refer to
   */
  open(key, version, base) {
    this.#shown = { key, version, base };
    this.#panel.section.hidden = false;
    this.#read();
  }

  #read() {
    if (!this.#shown) return;
    const { key, version, base } = this.#shown;
    const view = field('#value-view :checked').value;
    const compared = view === 'changes' && base ? [version, base].sort((a, b) => a.version - b.version) : [version];
    /** @type {Promise<ValueText[]>} */
    const reading = Promise.all(compared.map(({ readAt }) => get('value', { key, revision: readAt })));
    const summary = find('#value-summary');
    setText(summary, '');
    this.#panel.invalidate();
    this.#panel.load(reading, values => {
      const [first, second] = values;
      if (!first) return;
      setText(summary, values
        .map((value, i) => `version ${count(compared[i]?.version)}, ${bytes(value.bytes)}${value.binary ? ', binary' : ''}`)
        .join(' → '));
      const cut = values.find(value => value.shownBytes < value.bytes);
      replace(this.#panel.content,
        cut && element('p', { class: 'notice' }, `Only the first ${count(cut.shownBytes)} of ${count(cut.bytes)} bytes are ${second ? 'compared' : 'shown'}.`),
        ...(second ? differences(first, second) : view === 'changes' ? [empty('No older version is listed.')] : single(first, view)));
    });
  }
}

/**
 * @param {string} kind
 * @param {...import('./dom.js').Child} children
 */
const block = (kind, ...children) => element('pre', { class: kind, tabindex: '0', role: 'group', 'aria-label': 'Value' }, ...children);

/**
 * @param {ValueText} value
 * @param {string} view
 */
function single(value, view) {
  if (value.bytes === 0) return [empty('The value is empty.')];
  if (view === 'hex') return [block('hex', value.hex)];
  const text = indented(value.text);
  return [
    block('', text),
    text !== value.text && note('This JSON is indented for reading. The hex view has the stored bytes.'),
    value.binary && note('Unreadable bytes are escaped, as in \\x00, and line breaks are added.'),
  ];
}

/**
 * Indents JSON token by token, since JSON.stringify would round large numbers and drop repeated
 * names. Returns any other text as it is.
 * @param {string} text
 */
function indented(text) {
  try {
    JSON.parse(text);
  } catch {
    return text;
  }
  let depth = 0;
  const newline = () => `\n${'  '.repeat(Math.min(depth, MAX_INDENT_LEVELS))}`;
  return text.replace(/"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, token => {
    if (token === '{' || token === '[') {
      depth++;
      return token + newline();
    }
    if (token === '}' || token === ']') {
      depth--;
      return newline() + token;
    }
    return token === ',' ? `,${newline()}` : token === ':' ? ': ' : token.trim();
  });
}

/**
 * @param {ValueText} older
 * @param {ValueText} newer
 */
function differences(older, newer) {
  if (older.hex === newer.hex) return [empty('The compared bytes are equal.')];
  let [from, to] = [indented(older.text), indented(newer.text)];
  // Indentation or an escape can hide the difference.
  if (from === to) [from, to] = [older.hex, newer.hex];
  const parts = Diff.diffLines(`${from}\n`, `${to}\n`, { maxEditLength: MAX_CHANGED_LINES });
  if (!parts) return [empty(`More than ${count(MAX_CHANGED_LINES)} lines differ. Open each version as text.`)];
  return [block('', ...parts.flatMap((part, index) => {
    const lines = part.value.slice(0, -1).split('\n');
    if (part.added) return [element('ins', {}, marked('+', lines))];
    if (part.removed) return [element('del', {}, marked('-', lines))];
    const head = index === 0 ? 0 : CONTEXT_LINES;
    const tail = index === parts.length - 1 ? 0 : CONTEXT_LINES;
    const skipped = lines.length - head - tail;
    if (skipped < 2) return [element('span', {}, marked(' ', lines))];
    return [
      element('span', {}, marked(' ', lines.slice(0, head))),
      element('span', { class: 'muted' }, `  … ${plural(skipped, 'equal line')}\n`),
      element('span', {}, marked(' ', lines.slice(head + skipped))),
    ];
  }))];
}

/**
 * @param {string} mark
 * @param {string[]} lines
 */
const marked = (mark, lines) => lines.map(line => `${mark} ${line}\n`).join('');
