// What fills the store: a treemap, a table with the same prefixes for the keyboard and for screen
// readers, and the quotas.
import { Panel, Poller, get } from './api.js';
import { color, createChart } from './charts.js';
import { badge, button, element, empty, field, find, keyLink, keysUrl, meter, name, note, replace, table } from './dom.js';
import { bytes, count, plural } from './format.js';
import { ancestors, onSeparatorsChange, separators } from './separators.js';

/**
 * These types are the output of `du -w json`.
 * @typedef {{keys: number, live_bytes: number, history_bytes?: number}} Sizes
 * @typedef {Sizes & {prefix: string, other?: Sizes}} Figures
 * @typedef {{member: string, source: string, complete: boolean, more: boolean, total: Figures, prefixes: Figures[], notes: string[]}} Usage
 */

/**
 * @typedef {Figures & {children: Folder[], isRest?: boolean}} Folder
 * @typedef {{scan_bytes: number, denied: boolean}} ScanOffer
 * @typedef {{prefix: string, resource: string, limit: number, used: number, enforced: boolean}} Quota
 */

const INTERVAL_MILLIS = 15_000;
const TILE_COLORS = 6;

/**
 * Nests the prefixes, which are in tree order. What a folder has beyond its listed children becomes
 * one more child.
 * @param {Usage} usage
 */
function tree(usage) {
  /** @type {Folder[]} */
  const folders = [usage.total, ...usage.prefixes].map(figures => ({ ...figures, children: [] }));
  folders.forEach((folder, index) => {
    folders.findLast((other, before) => before < index && folder.prefix.startsWith(other.prefix))?.children.push(folder);
  });
  for (const { prefix, other, children } of folders) {
    if (other) children.push({ prefix, ...other, children: [], isRest: true });
  }
  let root = /** @type {Folder} */ (folders[0]);
  // A Kubernetes store begins with /registry/, which would be one tile.
  while (root.prefix === '' && root.children.length === 1 && root.children[0]?.children.length) root = root.children[0];
  return root;
}

/** @param {Folder} folder */
const describe = folder => `${folder.isRest ? 'Other keys in ' : ''}${folder.prefix || (folder.isRest ? 'the store' : 'All keys')}: ${plural(folder.keys, 'key')}, ` +
  `${bytes(folder.live_bytes)} live${folder.history_bytes === undefined ? '' : `, ${bytes(folder.history_bytes)} history`}`;

class StorePanel {
  #panel = new Panel('store', { denied: 'This user may not read all keys with this prefix. Use etcdctl-j du for a prefix that its roles grant.' });
  #canvas = find('#treemap');
  #readout = find('#tile');
  #measure = field('#store-measure');
  #chart = createChart(this.#canvas, () => this.#draw());
  #prefix = '';

  /** Whether the figures come from a scan, which runs only on request. */
  #scans = false;

  /** @type {Usage | undefined} */
  #usage;

  /** The folder of each tile, by the tile's ID. @type {Map<string, Folder>} */
  #tiles = new Map();

  poller = new Poller(INTERVAL_MILLIS, async () => (this.#scans ? undefined : this.#read(false)));

  constructor() {
    /** @param {{data?: unknown}} event */
    const tile = event => this.#tiles.get(/** @type {{id: string} | undefined} */ (event.data)?.id ?? '');
    this.#chart.on('click', event => {
      const folder = tile(event);
      if (folder && !folder.isRest) this.#open(folder.prefix);
    });
    this.#chart.on('mouseover', event => this.#point(tile(event)));
    this.#chart.on('globalout', () => this.#point(undefined));
    this.#measure.addEventListener('change', () => this.#draw());
    onSeparatorsChange(() => {
      // A scan with the new separators is offered, not started.
      this.#panel.invalidate();
      this.#read(false);
    });
  }

  /** @param {string} prefix */
  async #open(prefix) {
    const hadFocus = this.#panel.section.contains(document.activeElement);
    this.#prefix = prefix;
    this.#panel.invalidate();
    this.#showPath(prefix);
    await this.#read(this.#scans);
    if (hadFocus && document.activeElement === document.body) find('#store-path [aria-current]').focus();
  }

  /** @param {boolean} scan */
  async #read(scan) {
    /** @type {Promise<Usage | ScanOffer>} */
    const reading = get(scan ? 'scan' : 'usage', { prefix: this.#prefix, separators: separators() });
    const error = await this.#panel.load(reading, usage => {
      if ('scan_bytes' in usage) this.#offerScan(usage);
      else this.#usage = usage;
      this.#scans = 'scan_bytes' in usage || usage.source === 'scan';
      this.#draw();
    });
    if (error && !this.#panel.section.classList.contains('stale')) {
      this.#usage = undefined;
      this.#draw();
    }
    return error;
  }

  /** @param {ScanOffer} offer */
  #offerScan({ scan_bytes: limit, denied }) {
    this.#usage = undefined;
    this.#panel.show(empty(denied ? 'No permission: only root may see the sizes by prefix. ' : 'These members keep no sizes by prefix. ',
      `A scan reads up to ${bytes(limit)} of keys and values.`,
      button('Scan', () => this.#read(true))));
  }

  /** @param {Folder} folder */
  #size(folder) {
    return this.#measure.value === 'keys' ? folder.keys : folder.live_bytes + (folder.history_bytes ?? 0);
  }

  /** @param {Folder | undefined} folder */
  #point(folder) {
    this.#readout.textContent = folder ? describe(folder) : this.#usage ? describe(tree(this.#usage)) : '';
  }

  /** @param {string} shown */
  #showPath(shown) {
    replace(find('#store-path'), ...ancestors(shown).map(({ label, prefix }) => button(label, () => this.#open(prefix), {
      class: prefix ? 'link name' : 'link', 'data-id': `path ${prefix}`, ...(prefix === shown && { 'aria-current': 'location' }),
    })));
  }

  #draw() {
    const root = this.#usage && tree(this.#usage);
    this.#canvas.hidden = this.#readout.hidden = !root || this.#size(root) === 0;
    if (!this.#usage || !root) return;
    this.#showPath(root.prefix);
    if (this.#canvas.hidden) {
      this.#panel.show(empty(root.prefix ? 'No keys have this prefix.' : 'The store has no keys.'));
      return;
    }
    const rows = root.children.length > 0 ? root.children : [{ ...root, isRest: true }];
    rows.sort((a, b) => this.#size(b) - this.#size(a));
    this.#drawTiles(root, rows);
    this.#point(undefined);
    this.#canvas.setAttribute('aria-label', `Treemap of ${describe(root)}. The next table lists its tiles.`);
    this.#panel.show(
      this.#table(root, rows),
      this.#usage.more && note('Small prefixes are counted under “other keys”.'),
      ...(this.#scans ? ['These figures are from a scan, which does not see the history.'] : this.#usage.notes).map(note),
      !this.#usage.complete && element('p', { class: 'notice' }, element('strong', {}, 'Incomplete.'),
        ' The scan stopped at its limit, so later keys are missing. etcdctl-j du can read more.'),
      this.#scans && button('Scan again', () => this.#read(true)));
  }

  /**
   * @param {Folder} root
   * @param {Folder[]} rows
   */
  #table(root, rows) {
    const total = this.#size(root);
    return table('Prefixes', rows, [
      {
        title: 'Prefix',
        kind: 'long',
        cell: row => {
          if (row.isRest) return root.children.length > 0 ? 'other keys' : name(row.prefix || 'all keys');
          const open = button(row.prefix, () => this.#open(row.prefix), { class: 'link name' });
          open.addEventListener('focus', () => this.#point(row));
          return open;
        },
      },
      { title: 'Keys', kind: 'number', cell: row => count(row.keys) },
      { title: 'Live', kind: 'number', cell: row => bytes(row.live_bytes) },
      { title: 'History', kind: 'number', cell: row => bytes(row.history_bytes) },
      { title: 'Share', kind: 'number', cell: row => [`${count(100 * this.#size(row) / total)} %`, meter(this.#size(row) / total, false)] },
      {
        title: 'Open',
        cell: ({ prefix, isRest }) => element('a', {
          href: keysUrl({ prefix }), 'aria-label': `Keys in ${prefix || 'the store'}`, 'data-id': `keys ${isRest} ${prefix}`,
        }, 'Keys'),
      },
    ]);
  }

  /**
   * @param {Folder} root
   * @param {Folder[]} rows
   */
  #drawTiles(root, rows) {
    const format = this.#measure.value === 'keys' ? count : bytes;
    const fills = Array.from({ length: TILE_COLORS }, (_, index) => color(`tile-${index}`));
    const gap = color('panel');
    const font = { color: color('text'), fontSize: 11, fontFamily: getComputedStyle(document.body).fontFamily };
    this.#tiles.clear();

    /**
     * @param {Folder} folder
     * @param {Folder} parent
     * @param {string | undefined} fill
     * @returns {object}
     */
    const tile = (folder, parent, fill) => {
      const id = String(this.#tiles.size);
      this.#tiles.set(id, folder);
      const title = folder.isRest ? (parent.children.length > 0 ? 'other keys' : parent.prefix)
        : folder.prefix.slice(parent.prefix.length);
      const size = format(this.#size(folder));
      // A small tile has no room for the tiles inside it, and a tiny one has none for its label.
      const share = this.#size(folder) / this.#size(root);
      const nests = parent === root && folder.children.length > 1 && share > 0.06;
      return {
        id,
        value: this.#size(folder),
        // ECharts would expand placeholders such as {b} in a string.
        label: { show: share > 0.015, formatter: () => `${title}\n${size}` },
        upperLabel: { show: nests, formatter: () => (share > 0.2 ? ` ${title}  ${size}` : ` ${title}`) },
        itemStyle: nests ? { borderColor: fill, borderWidth: 2, gapWidth: 0 } : { color: fill, borderColor: gap, borderWidth: parent === root ? 0 : 0.5 },
        children: nests ? folder.children.map(child => tile(child, folder, fill)) : undefined,
      };
    };
    // ECharts would reuse the shapes of the last folder, and report a click on the wrong tile.
    this.#chart.clear();
    this.#chart.resize();
    this.#chart.setOption({
      animation: false,
      series: [{
        type: 'treemap',
        left: 0, top: 0, right: 0, bottom: 0,
        roam: false,
        nodeClick: false,
        breadcrumb: { show: false },
        label: { ...font, position: 'insideTopLeft', lineHeight: 14, ellipsis: '…' },
        upperLabel: { ...font, height: 20, fontWeight: 'bold', ellipsis: '…' },
        levels: [{ itemStyle: { gapWidth: 3, borderColor: gap } }],
        data: rows.map((row, index) => tile(row, root, fills[index % TILE_COLORS])),
      }],
    }, true);
  }
}

export const pollStore = () => new StorePanel().poller;

/**
 * @param {Quota} quota
 * @param {number} value
 */
const amount = ({ resource }, value) => (resource === 'keys' ? count(value) : bytes(value));

/** The section is hidden while the cluster has no quotas, or does not show them to this user. */
export function pollQuotas() {
  const panel = new Panel('quotas');
  return new Poller(INTERVAL_MILLIS, async () => {
    const error = await panel.load(get('quotas'), (/** @type {Quota[]} */ quotas) => {
      panel.section.hidden = quotas.length === 0;
      panel.show(table('Quotas', quotas, [
        { title: 'Prefix', cell: quota => (quota.prefix ? keyLink(quota.prefix) : 'all keys') },
        { title: 'Limit', cell: quota => quota.resource },
        { title: 'Mode', cell: quota => badge(quota.enforced ? 'enforce' : 'observe', '') },
        {
          title: 'Used',
          kind: 'number',
          cell: quota => [`${amount(quota, quota.used)} of ${amount(quota, quota.limit)}`, meter(quota.used / quota.limit, true)],
        },
      ]));
    });
    if (error?.isRefusal) panel.section.hidden = true;
    return error;
  });
}
