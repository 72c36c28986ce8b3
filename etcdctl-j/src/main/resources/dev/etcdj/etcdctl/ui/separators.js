// The characters at which the treemap and the key browser split keys. Both show the same choice.
import { element, field } from './dom.js';

const CHOICES = { '/': 'slash', ':': 'colon', '.': 'dot', '/:.': 'all three' };
const selects = [field('#store-separators'), field('#keys-separators')];

export const separators = () => sessionStorage.getItem('separators') ?? '/';

for (const select of selects) {
  select.append(...Object.entries(CHOICES).map(([value, word]) => element('option', { value }, `Split at ${word}`)));
  select.value = separators();
  select.addEventListener('change', () => {
    sessionStorage.setItem('separators', select.value);
    for (const other of selects) other.value = select.value;
  });
}

/** @param {() => void} changed */
export function onSeparatorsChange(changed) {
  for (const select of selects) select.addEventListener('change', changed);
}

/**
 * Returns `prefix` up to its last separator.
 * @param {string} prefix
 */
export const folderOf = prefix => prefix.slice(0, 1 + Math.max(...[...separators()].map(separator => prefix.lastIndexOf(separator))));

/**
 * Returns the whole store, each folder of `prefix`, and `prefix` itself.
 * @param {string} prefix
 */
export function ancestors(prefix) {
  let path = '';
  const segments = prefix ? prefix.split(new RegExp(`(?<=[${separators()}])`)) : [];
  return [{ label: 'All keys', prefix: '' }, ...segments.map(label => ({ label, prefix: path += label }))];
}
