// One version of a value: as text, as a hex dump, or as its differences from another version.
// The text of a Kubernetes object is its decoded form.
import { Panel, get } from './api.js';
import { button, element, empty, field, find, note, replace, setText } from './dom.js';
import { bytes, count, plural } from './format.js';

/**
 * @typedef {import('./keys.js').KeyVersion} KeyVersion
 * @typedef {{bytes: number, shownBytes: number, binary: boolean, text: string, hex: string}} ValueText
 * @typedef {{bytes: number, stored?: ValueText, object?: {text: string, cut: boolean}, encoding: string, note: string, secret: boolean}} ValueView
 */

/** The comparison gives up beyond this many changed lines, because its time grows with their square. */
const MAX_CHANGED_LINES = 2000;

const CONTEXT_LINES = 3;
const MAX_INDENT_LEVELS = 40;

export class ValuePanel {
  #panel = new Panel('value', { denied: 'This user may not read this key.' });

  /** @type {{key: string, version: KeyVersion, base: KeyVersion | undefined} | undefined} */
  #shown;

  #notation = field('#value-notation');

  /** Whether the user has asked for this Secret's data. It ends with the visit to the key. */
  #reveal = false;

  constructor() {
    this.#notation.addEventListener('change', () => this.#read());
    find('#value-view').addEventListener('change', () => this.#read());
  }

  hide() {
    this.#reveal = false;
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
    const options = { key, notation: this.#notation.value, reveal: String(this.#reveal) };
    /** @type {Promise<ValueView[]>} */
    const reading = Promise.all(compared.map(({ readAt }) => get('value', { ...options, revision: readAt })));
    const summary = find('#value-summary');
    setText(summary, '');
    this.#panel.invalidate();
    this.#panel.load(reading, values => {
      const [first, second] = values;
      if (!first) return;
      setText(summary, values
        .map((value, i) => [`version ${count(compared[i]?.version)}`, bytes(value.bytes), value.encoding || (value.stored?.binary && 'binary')])
        .map(parts => parts.filter(part => part).join(', '))
        .join(' → '));
      this.#notation.hidden = !values.some(value => value.object);
      this.#notation.disabled = view === 'hex';
      const notices = new Set(values.flatMap(value => [value.note, cutNotice(value, view, second ? 'compared' : 'shown')]));
      replace(this.#panel.content,
        values.some(value => value.secret) && this.#secretNotice(),
        ...[...notices].map(text => text !== '' && element('p', { class: 'notice' }, text)),
        ...(second ? differences(first, second) : view === 'changes' ? [empty('No older version is listed.')] : single(first, view)));
    });
  }

  #secretNotice() {
    return element('p', { class: 'notice' },
      this.#reveal ? 'The data of this Secret are shown. ' : 'The data of this Secret have not been sent to the browser. ',
      button(this.#reveal ? 'Hide data' : 'Show data', () => {
        this.#reveal = !this.#reveal;
        // The data must leave the screen at once, even if the member is slow.
        this.#panel.content.querySelector('pre')?.remove();
        this.#read();
      }, { 'data-id': 'reveal' }));
  }
}

/**
 * Returns an empty text if the view has the whole value.
 * @param {ValueView} value
 * @param {string} view
 * @param {string} verb
 */
function cutNotice({ object, stored }, view, verb) {
  if (object && view !== 'hex') {
    return object.cut ? `Only the first ${count(object.text.length)} characters are ${verb}. etcdctl-j get --decode prints all.` : '';
  }
  return stored && stored.shownBytes < stored.bytes ? `Only the first ${count(stored.shownBytes)} of ${count(stored.bytes)} bytes are ${verb}.` : '';
}

/** @param {ValueView} value */
const textOf = ({ object, stored }) => object?.text.replace(/\n$/, '') ?? indented(stored?.text ?? '');

/**
 * @param {string} kind
 * @param {...import('./dom.js').Child} children
 */
const block = (kind, ...children) => element('pre', { class: kind, tabindex: '0', role: 'group', 'aria-label': 'Value' }, ...children);

/**
 * @param {ValueView} value
 * @param {string} view
 */
function single(value, view) {
  if (value.bytes === 0) return [empty('The value is empty.')];
  if (value.object && view !== 'hex') return [block('', textOf(value))];
  const { stored } = value;
  if (!stored) return [];
  if (view === 'hex') return [block('hex', stored.hex)];
  const text = textOf(value);
  return [
    block('', text),
    text !== stored.text && note('This JSON is indented for reading. The hex view has the stored bytes.'),
    stored.binary && note('Unreadable bytes are escaped, as in \\x00, and line breaks are added.'),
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
 * @param {ValueView} older
 * @param {ValueView} newer
 */
function differences(older, newer) {
  let [from, to] = [textOf(older), textOf(newer)];
  if (from === to) {
    if (!older.stored || !newer.stored) return [empty('The versions are equal, except perhaps in their hidden data.')];
    // Decoding, indentation or an escape can hide the difference.
    [from, to] = [older.stored.hex, newer.stored.hex];
    if (from === to) return [empty('The compared bytes are equal.')];
  }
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
