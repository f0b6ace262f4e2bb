import { read } from '../api.js';
import { hasController, loadOf } from '../current.js';
import { show } from '../elements.js';
import { count, percent } from '../format.js';
import { showLearning } from '../learning.js';
import { movesPanel, showRecommendations } from '../moves.js';
import { outlookOf } from '../outlook.js';
import { readReshards, showReshards } from '../reshards.js';
import { showScaling } from '../scaling.js';
import { sum } from '../series.js';
import { colored, facts, link, nodeLink, note, withCode } from '../text.js';

/** @returns {import('../panels.js').Page} */
export default () => ({
  title: 'Balancing and scaling',
  panels: [
    { id: 'totals', everyMs: 0, refresh: showFacts },
    { id: 'outlook', title: 'Capacity outlook', everyMs: 0, refresh: showOutlook },
    { id: 'scaling', title: 'Cluster size', everyMs: 2000, refresh: showScaling },
    {
      id: 'recommendations', title: 'Recommended moves', everyMs: 0,
      refresh: async ({ cluster }) => showRecommendations(await read('recommendations'), cluster.unixMs),
    },
    movesPanel(),
    {
      id: 'reshards', title: 'Splits and merges',
      refresh: async ({ cluster }) => showReshards(await readReshards(), cluster.unixMs),
    },
    { id: 'learning', title: 'Tuning agent', everyMs: 5000, refresh: showLearning },
  ],
});

/** @param {import('../panels.js').State} state */
function showFacts({ cluster, nodes }) {
  const loads = nodes.flatMap(node => loadOf(node) ?? []);
  const cores = sum(nodes.filter(loadOf).map(node => node.capacityCores));
  const used = sum(nodes.map(node => node.capacityCores * (loadOf(node)?.cpuShare ?? 0)));
  const controller = hasController(nodes) && cluster.metaLeader;
  show('totals', facts([
    ['Controller', controller ? nodeLink(controller) : colored('problem', 'none')],
    ['Balancer', controller ? cluster.balancerMode : colored('problem', 'not running')],
    ['Policy version', `${cluster.policyVersion}`], ['CPU cores in use', `${count(used)} of ${count(cores)}`],
    ['Highest memory use', percent(Math.max(0, ...loads.map(load => load.memoryShare)))],
    ['Fullest disk', percent(Math.max(0, ...loads.map(load => load.diskShare ?? 0)))],
  ]));
}

/** @param {import('../panels.js').State} state */
function showOutlook({ cluster }) {
  show('outlook', outlookOf(cluster),
    note(cluster.overloads?.sentence, ' ', link('/gains', 'What balancing has gained')),
    note(...withCode('`shardstore ctl plan` estimates when capacity runs out in the next days.')));
}
