// The members, their charts, and the doctor's findings.
import { Panel, Poller, get } from './api.js';
import { LiveChart, Units } from './charts.js';
import { badge, detail, element, empty, find, meter, name, note, setText, table } from './dom.js';
import { UNKNOWN, bytes, clock, count, plural, seconds } from './format.js';

/**
 * MemberRow of ClusterPanel.java.
 * @typedef {object} Member
 * @property {string} name
 * @property {string} id
 * @property {string} endpoint
 * @property {string} role
 * @property {'ok' | 'impaired' | 'unreachable' | 'unstarted'} health
 * @property {string} problem
 * @property {string} [version]
 * @property {string} [release]
 * @property {number} [uptimeSeconds]
 * @property {number} [residentBytes]
 * @property {{db: number, dbInUse: number, dbQuota: number}} [size]
 * @property {number} [lag]
 * @property {number} [requests]
 * @property {number} [fsyncSeconds]
 * @property {number} [watchers]
 * @property {number} [slowWatchers]
 * @property {number} [watchLag]
 */

/**
 * @typedef {{time: number, term: number, revision: string, members: Member[]}} Cluster
 * @typedef {{severity: string, summary: string, evidence: string[], next: string}} Finding
 * @typedef {{healthy: boolean, findings: Finding[], notes: string[]}} Diagnosis
 */

const CLUSTER_INTERVAL_MILLIS = 2000;
const FINDINGS_INTERVAL_MILLIS = 60_000;
const HEALTH_TONES = { ok: 'ok', impaired: 'warning', unstarted: 'warning', unreachable: 'critical' };

/** @type {import('./dom.js').Column<Member>[]} */
const MEMBER_COLUMNS = [
  { title: 'Member', cell: member => element('strong', { title: `ID ${member.id}` }, member.name) },
  { title: 'Role', cell: member => (member.role === 'leader' ? element('strong', {}, member.role) : member.role) },
  { title: 'Health', cell: member => [badge(member.health, HEALTH_TONES[member.health]), detail(member.problem)] },
  { title: 'Endpoint', cell: member => name(member.endpoint) },
  { title: 'Version', cell: version },
  { title: 'Uptime', kind: 'number', cell: member => (member.uptimeSeconds === 0 ? '0 s' : seconds(member.uptimeSeconds)) },
  { title: 'Memory', kind: 'number', cell: member => bytes(member.residentBytes) },
  { title: 'Entries behind', kind: 'number', cell: member => count(member.lag) },
  { title: 'Watchers', kind: 'number', cell: member => count(member.watchers) },
  { title: 'Store in use', kind: 'number', cell: member => bytes(member.size?.dbInUse) },
  {
    title: 'Size of quota',
    kind: 'number',
    cell: ({ size }) => (size && size.dbQuota > 0
      ? [`${bytes(size.db)} of ${bytes(size.dbQuota)}`, meter(size.db / size.dbQuota, true)]
      : bytes(size?.db)),
  },
];

/**
 * A member of etcd-j reports the version of etcd whose API it serves, and its own release only as a metric.
 * @param {Member} member
 */
function version({ version: api, release }) {
  return release ? [`etcd-j ${release} `, element('span', { class: 'muted' }, `API ${api ?? UNKNOWN}`)] : api ?? UNKNOWN;
}

/**
 * Says how many more voters may fail before the cluster loses its quorum.
 * @param {Member[]} members
 */
function showTolerance(members) {
  const voters = members.filter(member => !['learner', 'replica'].includes(member.role));
  const responding = voters.filter(member => ['ok', 'impaired'].includes(member.health)).length;
  const quorum = Math.floor(voters.length / 2) + 1;
  const spare = responding - quorum;
  const voter = responding < voters.length ? 'further voter' : 'voter';
  const verdict = `${spare > 0 ? plural(spare, voter) : `No ${voter}`} may fail`;
  // A voter may be out of reach only from here, so this does not claim that the quorum is lost.
  setText(find('#tolerance'), spare < 0 ? 'Too few voters respond' : verdict);
  find('#tolerance').className = spare < 0 ? 'critical' : spare === 0 ? 'warning' : 'ok';
  setText(find('#voters'), `${responding} of ${plural(voters.length, 'voter')} responding, and a quorum needs ${quorum}`);
}

/** @param {() => void} changed called when the leader or the health of a member has changed */
export function pollCluster(changed) {
  const panel = new Panel('members');
  const requests = new LiveChart('requests', Units.RATE);
  const fsync = new LiveChart('fsync', Units.SECONDS);
  const lag = new LiveChart('lag', Units.COUNT);
  let lagInRevisions = false;

  /** @type {string | undefined} */
  let lastState;

  /** @param {Cluster} cluster */
  function show({ time, term, revision, members }) {
    const leader = members.find(member => member.role === 'leader');
    const healthy = members.filter(member => member.health === 'ok').length;
    const state = `${leader ? `Leader ${leader.name}` : 'No leader'}, ${healthy} of ${plural(members.length, 'member')} healthy`;
    showState(state, !leader ? 'critical' : healthy < members.length ? 'warning' : 'ok');
    if (state !== (lastState ?? state)) changed();
    lastState = state;
    setText(find('#position'), `${term > 0 ? `term ${term} · revision ${revision} · ` : ''}${clock(time)}`);
    showTolerance(members);
    panel.show(table('Members', members, MEMBER_COLUMNS));

    /** @param {(member: Member) => number | undefined} figure */
    const sample = figure => ({ time, values: new Map(members.map(member => [member.name, figure(member)])) });
    requests.add(sample(member => member.requests));
    fsync.add(sample(member => member.fsyncSeconds));
    // Only etcd-j reports a backlog, and only to root. The number of slow watchers is a metric.
    if (!lagInRevisions && members.some(member => member.watchLag !== undefined)) {
      lagInRevisions = true;
      lag.clear();
    }
    setText(find('#lag-unit'), lagInRevisions ? 'revisions, of the slowest watcher' : 'number of slow watchers');
    lag.add(sample(member => (lagInRevisions ? member.watchLag : member.slowWatchers)));
  }

  return new Poller(CLUSTER_INTERVAL_MILLIS, async () => {
    const error = await panel.load(get('cluster'), show);
    if (error) {
      showState('State unknown', 'critical');
      for (const id of ['#tolerance', '#voters']) setText(find(id), '');
    }
    for (const id of ['requests', 'fsync', 'lag']) find(`#${id}`).classList.toggle('stale', error !== undefined);
    return error;
  });
}

/**
 * @param {string} text
 * @param {string} tone
 */
function showState(text, tone) {
  setText(find('#state'), text);
  find('#state').className = tone;
  document.title = `${text} · etcd-j`;
}

export function pollFindings() {
  const panel = new Panel('findings');
  const examine = find('#examine');

  /** @param {Diagnosis} diagnosis */
  function show({ healthy, findings, notes }) {
    setText(find('#findings-summary'), healthy ? 'none' : findings.length === 0 ? 'unknown' : plural(findings.length, 'problem'));
    setText(find('#findings-time'), `checked at ${clock(Date.now())}`);
    panel.show(
      findings.length === 0
        ? (healthy ? empty(badge('ok', 'ok'), ' The doctor found no current problem.') : empty('No member could be examined.'))
        : element('ul', {}, ...findings.map(finding => element('li', { class: 'finding' },
          badge(finding.severity, finding.severity),
          element('div', {},
            element('p', {}, element('strong', {}, finding.summary)),
            ...finding.evidence.map(line => element('p', { class: 'muted' }, line)),
            element('p', {}, 'Next: ', element('code', {}, finding.next)))))),
      ...notes.map(note));
  }

  const poller = new Poller(FINDINGS_INTERVAL_MILLIS, async () => {
    examine.textContent = 'Checking…';
    const error = await panel.load(get('findings'), show);
    examine.textContent = 'Check again';
    return error;
  });
  examine.addEventListener('click', () => poller.now());
  return poller;
}
