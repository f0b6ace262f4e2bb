// The banner at the top of every page: whether the cluster is healthy, what is wrong and what to do.
import { element, show } from './elements.js';
import { moment, plural } from './format.js';
import { commaList, link, note, withCode } from './text.js';

const FORBIDDEN = 403;
const OTHERS_SHOWN = 3;

/** @param {Api.ClusterView} cluster
 * @param {boolean} isDetailed Other pages than the overview show one line, and only if something is wrong. */
export function showHealth(cluster, isDetailed) {
  const [worst, ...others] = cluster.problems ?? [];
  const [kind, verdict] = verdictOf(cluster);
  const summary = worst?.summary ?? (cluster.reasons.join('; ') || 'All nodes are up, and all shards are serving.');
  if (!isDetailed) {
    return show('health',
      kind === 'ok' ? null : banner(`${kind} brief`, verdict, summary, link('/', 'See what to do')));
  }
  const more = others.length > OTHERS_SHOWN ? `… ${others.length - OTHERS_SHOWN} more. ` : '';
  return show('health', banner(kind, verdict, summary,
    ...(worst ? detailsOf(worst) : []),
    others.length === 0 ? null : element('p', {}, element('strong', {}, 'Also: '),
      ...others.slice(0, OTHERS_SHOWN).map(other => `${other.summary} `), more, link('/events', 'All alerts')),
    cluster.upgradeReminder && element('p', {}, cluster.upgradeReminder)));
}

/** @param {Api.AlertGroupView} problem */
export function detailsOf({ kind, details, action, alertCount, sinceUnixMs }) {
  const since = alertCount === 0 ? '' : ` ${plural(alertCount, 'alert')} since ${moment(sinceUnixMs)}`;
  return [
    element('p', {}, ...withCode(details.join(' '))),
    element('p', {}, element('strong', {}, 'What to do: '), ...withCode(action), ' ',
      link(`/runbook/${encodeURIComponent(kind)}`, 'Open the runbook'), element('span', { class: 'note' }, since)),
  ];
}

/** @param {Error & { status?: number }} problem
 * @param {import('./panels.js').State | undefined} last */
export function showDisconnected(problem, last) {
  if (problem.status === FORBIDDEN) return show('health', banner('warning', 'Access denied', problem.message));
  const others = (last?.nodes ?? []).filter(node => node.name !== last?.cluster.node && node.state !== 'down');
  const links = others.slice(0, OTHERS_SHOWN).map(({ name, host, adminPort }) => element(
    'a', { href: `${location.protocol}//${host.includes(':') ? `[${host}]` : host}:${adminPort}/` }, name));
  return show('health', banner('problem', 'Unknown', `This node is not responding (${problem.message}).`,
    links.length === 0 ? null
      : element('p', {}, 'The cluster may still be serving. Try the dashboard of another node: ', commaList(links)),
    note(last && `The last response arrived at ${moment(last.cluster.unixMs)} UTC. `, 'This page keeps trying.')));
}

/** @param {Api.ClusterView} cluster */
function verdictOf({ state, problems = [] }) {
  if (state === 'unavailable') return ['problem', 'Unavailable'];
  if (state === 'degraded') return ['warning', 'Degraded'];
  if (problems.some(problem => problem.severity !== 'warning')) return ['problem', 'Needs attention'];
  return problems.length > 0 ? ['warning', 'Serving, with warnings'] : ['ok', 'Healthy'];
}

/** @type {(kind: string, verdict: string, summary: string, ...rest: import('./text.js').Content[]) => HTMLElement} */
const banner = (kind, verdict, summary, ...rest) => element('div', { class: `banner ${kind}` },
  element('p', { class: 'verdict', role: 'status' }, element('strong', {}, `${verdict}:`), ` ${summary}`), ...rest);
