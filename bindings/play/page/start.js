/* Starts the run in the URL, or else the run that the page was built with. */
'use strict';

(async () => {
  state.protocols = await startSimulator();
  const at = await startFrom(location.hash || document.documentElement.dataset.start || '');
  listen();
  if (at === null) play(true);
  document.documentElement.dataset.ready = Math.round(performance.now());
})().catch(giveUp);
