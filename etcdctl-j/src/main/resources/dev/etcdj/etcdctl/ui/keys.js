// The key browser: the list of a prefix, and the versions of one key. It reads only on request.
import { Panel, Status, get } from './api.js';
import { button, element, empty, field, find, keysUrl, note, replace, table } from './dom.js';
import { UNKNOWN, count, plural } from './format.js';
import { ancestors, folderOf, onSeparatorsChange, separators } from './separators.js';
import { ValuePanel } from './value.js';

/**
 * These types are the records of KeyBrowser.java.
 * @typedef {{name: string, kind: 'KEY' | 'FOLDER' | 'CUT'}} ListedKey
 * @typedef {{keys: number, entries: ListedKey[], next?: string}} KeyListing
 * @typedef {{version: number, revision: string, created: string, readAt: string, lease?: string}} KeyVersion
 * @typedef {{versions: KeyVersion[], compacted: boolean, next?: string}} KeyVersions
 */

/** @typedef {{prefix: string, start: string, key: string, revision: string}} Place */

export class KeysView {
  #listing = new Panel('listing', { denied: 'This user may not read all keys with this prefix. Enter a prefix or a key that its roles grant.' });
  #history = new Panel('history', { denied: 'This user may not read this key.' });
  #value = new ValuePanel();

  /** The shown list and its address. @type {{url: string, listing: KeyListing} | undefined} */
  #listed;

  /** @type {KeyVersions} */
  #versions = { versions: [], compacted: false };

  /** @type {KeyVersion | undefined} */
  #selected;

  /** The version that the selected one is compared with, if the user chose it. @type {KeyVersion | undefined} */
  #base;

  #key = '';

  constructor() {
    find('#search').addEventListener('submit', event => {
      event.preventDefault();
      const url = keysUrl({ prefix: field('#search-prefix').value, revision: field('#search-revision').value });
      this.#listed = undefined;
      if (location.hash === url) this.open(url);
      else location.hash = url;
    });
    onSeparatorsChange(() => {
      this.#listed = undefined;
      if (!find('#keys-view').hidden) this.open(location.hash);
    });
  }

  /** Makes the next visit read the list again, and removes the value, which may be a Secret's. */
  leave() {
    this.#value.hide();
    this.#listed = undefined;
  }

  /** @param {string} url the fragment of the page's address */
  async open(url) {
    const given = new URLSearchParams(url.slice('#keys'.length));
    const [prefix = '', start = '', key = '', revision = ''] = ['prefix', 'start', 'key', 'revision'].map(name => given.get(name) ?? '');
    const place = { prefix, start, key, revision };
    field('#search-prefix').value = prefix;
    field('#search-revision').value = revision;
    replace(find('#keys-path'), ...ancestors(prefix).map(step => element('a', {
      class: step.prefix ? 'name' : '',
      href: keysUrl({ prefix: step.prefix, revision }),
      'data-id': `path ${step.prefix}`,
      ...(step.prefix === prefix && { 'aria-current': 'location' }),
    }, step.label)));

    this.#openKey(key, revision);
    const listUrl = keysUrl({ prefix, start, revision });
    if (this.#listed?.url === listUrl) {
      this.#showListing(place, this.#listed.listing);
      // The list can have 200 links between the chosen one and the history.
      if (key) find('#history-title').focus();
      return;
    }
    this.#listed = undefined;
    this.#listing.invalidate();
    const reading = get('keys', { prefix, separators: separators(), start, revision });
    const error = await this.#listing.load(reading, (/** @type {KeyListing} */ listing) => {
      this.#listed = { url: listUrl, listing };
      const isKey = !key && listing.entries.some(entry => entry.name === prefix && entry.kind === 'KEY');
      if (isKey) this.#openKey(prefix, revision);
      this.#showListing(isKey ? { ...place, key: prefix } : place, listing);
      this.#listing.content.querySelector('.scroll')?.scrollTo(0, 0);
    });
    // A role can grant a single key, without the range that begins with it.
    if (error?.status === Status.DENIED && !key && prefix !== folderOf(prefix)) this.#openKey(prefix, revision);
  }

  /**
   * @param {Place} place
   * @param {KeyListing} listing
   */
  #showListing(place, listing) {
    const { prefix, revision } = place;
    if (listing.entries.length === 0) {
      replace(this.#listing.content, empty(prefix || place.start ? 'No keys are here.' : 'The store has no keys.'));
      return;
    }
    const folder = folderOf(prefix);
    const entries = listing.entries.map(({ name, kind }) => {
      const label = name.slice(name.startsWith(folder) ? folder.length : 0) || name;
      if (kind === 'CUT') return element('span', { class: 'name muted' }, `${label.slice(0, 80)}… (too long to open)`);
      return element('a', {
        class: kind === 'KEY' ? 'name key' : 'name',
        href: keysUrl(kind === 'KEY' ? { ...place, key: name } : { prefix: name, revision }),
        'data-id': name,
        'aria-current': String(kind === 'KEY' && name === place.key),
      }, label);
    });
    replace(this.#listing.content,
      element('ul', { class: 'entries scroll' }, ...entries.map(entry => element('li', {}, entry))),
      element('p', { class: 'note' },
        `${plural(listing.keys, 'key')} ${place.start ? 'from here on' : 'in all'}. `,
        listing.next !== undefined &&
          element('a', { href: keysUrl({ prefix, revision, start: listing.next }), 'data-id': 'next page' }, 'Next page')));
  }

  /**
   * @param {string} key empty for none
   * @param {string} revision
   */
  #openKey(key, revision) {
    this.#key = key;
    this.#selected = this.#base = undefined;
    this.#versions = { versions: [], compacted: false };
    this.#value.hide();
    this.#history.invalidate();
    find('#history-key').textContent = key;
    if (key) this.#readVersions(revision);
    else this.#history.load(Promise.resolve(), () => replace(this.#history.content, empty('Choose a key to see its value and its older versions.')));
  }

  /** @param {string} revision */
  #readVersions(revision) {
    this.#history.load(get('versions', { key: this.#key, revision }), (/** @type {KeyVersions} */ older) => {
      this.#versions = { ...older, versions: [...this.#versions.versions, ...older.versions] };
      this.#selected ??= older.versions[0];
      this.#showVersions();
    });
  }

  #showVersions() {
    const { versions, compacted, next } = this.#versions;
    const selected = this.#selected;
    if (!selected) {
      replace(this.#history.content, empty('This key does not exist. To see a deleted key, enter a revision at which it existed.'));
      return;
    }
    const base = this.#base ?? versions[versions.indexOf(selected) + 1];
    replace(this.#history.content,
      table('Versions', versions, [
        {
          title: 'Version',
          cell: row => button(`Version ${count(row.version)}`, () => {
            this.#selected = row;
            this.#base = undefined;
            this.#showVersions();
          }, { class: 'link', 'aria-current': String(row === selected) }),
        },
        { title: 'Revision', kind: 'number', cell: row => row.revision },
        { title: 'Lease', cell: row => row.lease ?? UNKNOWN },
        {
          title: 'Differences',
          cell: row => (row === selected ? UNKNOWN : button(`Compare with version ${count(row.version)}`, () => {
            this.#base = row;
            this.#value.chooseDifferences();
            this.#showVersions();
          }, { class: 'link' })),
        },
      ]),
      note(`Created at revision ${selected.created}.${compacted ? ' A compaction has removed the older versions.' : ''}`),
      next !== undefined && button('Load older versions', () => this.#readVersions(next)));
    this.#value.open(this.#key, selected, base);
  }
}
