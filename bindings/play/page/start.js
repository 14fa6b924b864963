/* Begins: with what the address says, or else with what the page was made for. */
'use strict';

(async () => {
  state.protocols = await startSimulator();
  const at = await startFrom(location.hash || document.documentElement.dataset.start || '');
  listen();
  if (at === null) play(true);
  document.documentElement.dataset.ready = Math.round(performance.now());
})().catch(giveUp);
