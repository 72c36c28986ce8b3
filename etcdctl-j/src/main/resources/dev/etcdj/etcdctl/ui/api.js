// Reads from etcdctl-j, and shows in a panel what came or why nothing did.
import { element, find, replace } from './dom.js';
import { clock } from './format.js';

/** The statuses that have a meaning of their own; UiRoutes.java chooses them. */
export const Status = { DISCONNECTED: 0, BAD_TOKEN: 401, DENIED: 403, UNSUPPORTED: 501 };

const TIMEOUT_MILLIS = 60_000;

/** A refusal that will not end soon is retried this rarely. */
const REFUSED_INTERVAL_MILLIS = 60_000;

/** Any other failure is retried after this time at the latest. */
const RETRY_MILLIS = 10_000;

const COPY_MILLIS = 10_000;
const SELECTION_CHECK_MILLIS = 250;

export class ApiError extends Error {
  /**
   * @param {number} status
   * @param {string} message
   */
  constructor(status, message) {
    super(message);
    this.status = status;
  }

  /** Whether the cluster works, but does not give this user these data. */
  get isRefusal() {
    return this.status === Status.DENIED || this.status === Status.UNSUPPORTED;
  }
}

/**
 * Moves the token from the address into the tab's storage, which no other port can read.
 * Returns whether the address had one.
 */
export function takeToken() {
  const token = /^#token=(\w+)$/.exec(location.hash)?.[1];
  if (token === undefined) return false;
  sessionStorage.setItem('token', token);
  history.replaceState(null, '', '#overview');
  return true;
}

/**
 * @template Data
 * @param {string} route
 * @param {Record<string, string>} parameters
 * @returns {Promise<Data>}
 */
export async function get(route, parameters = {}) {
  let response, body;
  try {
    response = await fetch(`api/${route}?${new URLSearchParams(parameters)}`, {
      headers: { Authorization: `Bearer ${sessionStorage.getItem('token')}` },
      credentials: 'omit',
      signal: AbortSignal.timeout(TIMEOUT_MILLIS),
    });
    body = await response.json();
  } catch {
    showBanner('etcdctl-j ui does not respond.', 'If it has exited, start it again and open the address that it prints.');
    throw new ApiError(Status.DISCONNECTED, 'etcdctl-j ui does not respond.');
  }
  if (response.status === Status.BAD_TOKEN) {
    showBanner('This tab has no valid token.', 'Open the whole address that etcdctl-j ui printed. Each start has a new one.');
  } else {
    find('#banner').replaceChildren();
  }
  find('main').hidden = response.status === Status.BAD_TOKEN;
  if (!response.ok) throw new ApiError(response.status, body.error);
  return body;
}

/**
 * @param {string} title
 * @param {string} text
 */
function showBanner(title, text) {
  showNotice(find('#banner'), title, text, true);
}

/**
 * Leaves an equal notice in place, so that a screen reader announces it once.
 * @param {HTMLElement} parent
 * @param {string} title
 * @param {string} text
 * @param {boolean} failed
 */
function showNotice(parent, title, text, failed) {
  const notice = element('p', { class: failed ? 'notice failed' : 'notice' }, element('strong', {}, title), ` ${text}`);
  if (!notice.isEqualNode(parent.firstChild)) parent.replaceChildren(notice);
}

/** A section of the page with its data, or with the reason why they are missing or old. */
export class Panel {
  #problem;
  #hints;
  #request = 0;
  #heldUntil = 0;
  #delayedUpdate = 0;

  /** When the shown data were read; 0 if none are shown. */
  #readAt = 0;

  /**
   * @param {string} id of the section
   * @param {{denied?: string, unsupported?: string}} hints what the user can do about a refusal
   */
  constructor(id, hints = {}) {
    this.section = find(`#${id}`);
    this.content = find(`#${id} > .content`);
    this.#problem = find(`#${id} > .problem`);
    this.#hints = hints;
  }

  /** Declares that the shown data do not match the next request, so that a failure removes them. */
  invalidate() {
    this.#readAt = 0;
    this.#request++;
    clearTimeout(this.#delayedUpdate);
  }

  /** Whether the user has selected text here, which an update would take away. */
  #hasSelection() {
    const selection = getSelection();
    return selection !== null && !selection.isCollapsed && this.content.contains(selection.anchorNode);
  }

  /**
   * Shows the result of `reading`, unless a later one has started. Returns the error, if any.
   * @template Data
   * @param {Promise<Data>} reading
   * @param {(data: Data) => void} show
   */
  async load(reading, show) {
    const request = ++this.#request;
    try {
      const data = await reading;
      if (request !== this.#request) return undefined;
      this.#problem.replaceChildren();
      this.section.classList.remove('stale');
      this.#readAt = Date.now();
      show(data);
      return undefined;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (request !== this.#request) return undefined;
      this.#fail(error);
      return error;
    }
  }

  /**
   * Replaces the content. While text is selected, it leaves the user some time to copy it.
   * @param {...import('./dom.js').Child} children
   */
  show(...children) {
    clearTimeout(this.#delayedUpdate);
    this.#heldUntil = this.#hasSelection() ? this.#heldUntil || performance.now() + COPY_MILLIS : 0;
    if (performance.now() < this.#heldUntil) {
      this.#delayedUpdate = window.setTimeout(() => this.show(...children), SELECTION_CHECK_MILLIS);
    } else {
      this.#heldUntil = 0;
      replace(this.content, ...children);
    }
  }

  /** @param {ApiError} error */
  #fail(error) {
    clearTimeout(this.#delayedUpdate);
    if (error.isRefusal) this.#readAt = 0;
    this.section.classList.toggle('stale', this.#readAt > 0);
    if (this.#readAt === 0) this.content.replaceChildren();
    if (error.status === Status.DENIED) {
      showNotice(this.#problem, 'No permission.', this.#hints.denied ?? 'Only root may see this. Start etcdctl-j ui with --user root.', false);
    } else if (error.status === Status.UNSUPPORTED) {
      showNotice(this.#problem, 'Not available.', this.#hints.unsupported ?? error.message, false);
    } else {
      const title = this.#readAt > 0 ? `Not updated since ${clock(this.#readAt)}.` : 'Cannot read this.';
      showNotice(this.#problem, title, error.message, true);
    }
  }
}

/** Repeats a reading while it is active. The pause begins when a reading ends, so they never pile up. */
export class Poller {
  #intervalMillis;
  #read;
  #active = false;
  #running = 0;
  #dueAt = 0;
  #timer = 0;

  /**
   * @param {number} intervalMillis
   * @param {() => Promise<ApiError | undefined>} read
   */
  constructor(intervalMillis, read) {
    this.#intervalMillis = intervalMillis;
    this.#read = read;
  }

  /** @param {boolean} active */
  setActive(active) {
    this.#active = active;
    this.#schedule();
  }

  /** Makes the next reading due. */
  expire() {
    this.#dueAt = 0;
    this.#schedule();
  }

  /** Reads at once, also while it is not active. */
  async now() {
    clearTimeout(this.#timer);
    this.#running++;
    this.#dueAt = Infinity;
    let error;
    try {
      error = await this.#read();
    } finally {
      this.#running--;
      const rarely = error?.isRefusal || error?.status === Status.BAD_TOKEN;
      const pause = rarely ? REFUSED_INTERVAL_MILLIS : error ? Math.min(this.#intervalMillis, RETRY_MILLIS) : this.#intervalMillis;
      // It is 0 if the reading expired while it ran.
      if (this.#dueAt > 0) this.#dueAt = performance.now() + pause;
      this.#schedule();
    }
  }

  #schedule() {
    clearTimeout(this.#timer);
    if (this.#active && this.#running === 0) {
      this.#timer = window.setTimeout(() => this.now(), Math.max(0, this.#dueAt - performance.now()));
    }
  }
}
