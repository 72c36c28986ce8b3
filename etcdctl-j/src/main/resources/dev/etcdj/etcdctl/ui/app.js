// Starts the page: chooses the view and the theme, and decides which panels are polled.
import { takeToken } from './api.js';
import { redrawCharts } from './charts.js';
import { pollCluster, pollFindings } from './cluster.js';
import { field, find } from './dom.js';
import { pollHour } from './hour.js';
import { KeysView } from './keys.js';
import { pollQuotas, pollStore } from './store.js';
import { pollSlowRequests, pollTop } from './traffic.js';

// The Content-Security-Policy forbids markup from strings. ECharts clears its element with an empty one.
window.trustedTypes?.createPolicy('default', { createHTML: markup => (markup === '' ? markup : null) });

takeToken();

const keys = new KeysView();
const findings = pollFindings();
const cluster = pollCluster(() => findings.expire());
const overview = [findings, pollHour(), pollStore(), pollQuotas(), pollTop(), pollSlowRequests()];
const pause = find('#pause');
const theme = field('#theme');

function updatePolling() {
  const active = !document.hidden && pause.ariaPressed !== 'true';
  cluster.setActive(active);
  for (const poller of overview) poller.setActive(active && !find('#overview-view').hidden);
}

function showView() {
  const current = location.hash.startsWith('#keys') ? 'keys' : 'overview';
  for (const view of ['overview', 'keys']) {
    find(`#${view}-view`).hidden = view !== current;
    find(`#to-${view}`).ariaCurrent = view === current ? 'page' : null;
  }
  if (current === 'keys') keys.open(location.hash);
  else keys.leave();
  updatePolling();
}

function showTheme() {
  document.documentElement.style.colorScheme = theme.value;
  redrawCharts();
}

pause.addEventListener('click', () => {
  pause.ariaPressed = String(pause.ariaPressed !== 'true');
  updatePolling();
});
theme.addEventListener('change', () => {
  localStorage.setItem('theme', theme.value);
  showTheme();
});
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', redrawCharts);
document.addEventListener('visibilitychange', updatePolling);
// A new token belongs to another run of the command, which may show another cluster.
window.addEventListener('hashchange', () => (takeToken() ? location.reload() : showView()));

theme.value = localStorage.getItem('theme') ?? theme.value;
showTheme();
showView();
