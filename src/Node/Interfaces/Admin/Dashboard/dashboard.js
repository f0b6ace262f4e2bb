// The frame of every page. It polls the state of the cluster while the page is visible, and passes it to the panels.
import { read } from './api.js';
import { element, show } from './elements.js';
import { clock } from './format.js';
import { showDisconnected, showHealth } from './health.js';
import { Panel } from './panels.js';
import { currentRoute, loadPage, ROUTES } from './routes.js';
import { renew } from './session.js';
import { link } from './text.js';

const POLL_EVERY_MS = 1000;
const CURRENT_MS_MAX = 8000;

const main = /** @type {HTMLElement} */ (document.querySelector('main'));
const page = await loadPage();
const panels = page.panels.map(spec => new Panel(spec));
const isOverview = currentRoute === ROUTES[0];

/** @type {import('./panels.js').State | undefined} */
let state;
let polledMs = Date.now();
let lastCondition = '';
let firstViewer = '';

function showNavigation() {
  show('pages', ...ROUTES.flatMap(route =>
    (route.name ? [link(route.path, route.name, { 'aria-current': route === currentRoute ? 'page' : null })] : [])));
}

async function poll() {
  const { user, roles } = await renew();
  /** @type {[Api.ClusterView, Api.NodeView[]]} */
  const [cluster, nodes] = await Promise.all([read('cluster'), read('nodes')]);
  // Nothing that was read for another user, or from another cluster, may stay on the page.
  const viewer = JSON.stringify([user, cluster.clusterId]);
  firstViewer ||= viewer;
  if (viewer !== firstViewer) return location.reload();
  state = { cluster, nodes };
  polledMs = Date.now();
  show('summary', `${cluster.nodesUp} of ${cluster.nodeCount} nodes up · `,
    `reported by ${cluster.node} at ${clock(cluster.unixMs)} UTC`);
  showHealth(cluster, isOverview);
  // When a node fails or the user's roles change, no panel waits for its turn.
  const condition = JSON.stringify([roles, cluster.state, cluster.metaLeader, nodes.map(node => node.state)]);
  for (const panel of panels) panel.update(state, Boolean(main.hidden) || condition !== lastCondition);
  lastCondition = condition;
  main.hidden = false;
  markIfOld();
}

/** Polling pauses in a hidden tab and during a login. */
function markIfOld() {
  document.body.classList.toggle('is-old', !main.hidden && Date.now() - polledMs > CURRENT_MS_MAX);
}

document.title = `${page.title} · ShardStore`;
main.classList.toggle('overview', isOverview);
main.append(element('h1', {}, page.title), ...panels.map(panel => panel.element));
showNavigation();
addEventListener('hashchange', () => {
  showNavigation();
  for (const panel of panels) panel.refreshNow();
});
document.addEventListener('visibilitychange', markIfOld);
setInterval(markIfOld, POLL_EVERY_MS);

for (;;) {
  try {
    if (!document.hidden) await poll();
  } catch (problem) {
    main.hidden = true;
    show('summary');
    showDisconnected(/** @type {Error} */ (problem), state);
  }
  await new Promise(resolve => setTimeout(resolve, POLL_EVERY_MS));
}
