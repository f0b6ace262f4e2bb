// The pages. To add one, write its module, and add its path here and in DashboardFiles.cs.

/** @typedef {{ default: (parameter: string) => import('./panels.js').Page }} PageModule */
/** @typedef {{ path: string, name?: string, load: () => Promise<PageModule>,
 *   loadOne?: () => Promise<PageModule> }} Route */

/** A route with a name appears in the navigation. `loadOne` serves the paths below it, such as /nodes/n1.
 * @type {Route[]} */
export const ROUTES = [
  { path: '/', name: 'Overview', load: () => import('./pages/overview.js') },
  { path: '/nodes', name: 'Nodes', load: () => import('./pages/nodes.js'), loadOne: () => import('./pages/node.js') },
  {
    path: '/shards', name: 'Shards', load: () => import('./pages/shards.js'), loadOne: () => import('./pages/shard.js'),
  },
  { path: '/balancing', name: 'Balancing and scaling', load: () => import('./pages/balancing.js') },
  { path: '/gains', name: 'Gains', load: () => import('./pages/gains.js') },
  { path: '/workload', name: 'Workload', load: () => import('./pages/workload.js') },
  {
    path: '/tenants', name: 'Tenants', load: () => import('./pages/tenants.js'),
    loadOne: () => import('./pages/tenant.js'),
  },
  { path: '/changes', name: 'Change streams', load: () => import('./pages/changes.js') },
  { path: '/backups', name: 'Backups', load: () => import('./pages/backups.js') },
  { path: '/events', name: 'Events', load: () => import('./pages/events.js') },
  { path: '/runbook', load: () => import('./pages/runbook.js') },
];

const [, section, parameter = ''] = location.pathname.split('/');

export const currentRoute = ROUTES.find(route => route.path === `/${section.toLowerCase()}`) ?? ROUTES[0];

/** The parameter stays encoded, as the paths of the API need it. */
export async function loadPage() {
  const load = (parameter && currentRoute.loadOne) || currentRoute.load;
  return (await load()).default(parameter);
}
