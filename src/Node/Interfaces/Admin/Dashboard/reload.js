// A file fails to load if the node restarts or the network changes at that moment, and the browser never requests it
// again. This script comes first and imports nothing, so that it sees the failures of all others.
const RELOAD_AFTER_MS = 2000;

addEventListener('error', event => {
  const hasStarted = document.querySelector('#pages a') !== null;
  if (hasStarted && event instanceof ErrorEvent) return;
  document.querySelector('#summary')?.replaceChildren('Could not load this page. Trying again …');
  setTimeout(() => location.reload(), RELOAD_AFTER_MS);
}, { capture: true });
