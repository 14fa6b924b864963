/* For a first visit: the legend, and a tour of four steps. */
'use strict';

/* Shows the legend's items that this protocol needs, in its own words. */
function drawLegend() {
  const {setup} = state.run;
  const logs = hasClients(setup) && !faceOf(setup).keyed;
  for (const item of $('legend').querySelectorAll('.of-logs')) item.hidden = !logs;
  for (const item of $('legend').querySelectorAll('[data-word]')) {
    const word = faceOf(setup)[item.dataset.word];
    item.hidden = !word;
    item.querySelector('span').textContent = word;
  }
}

const firstMove = setup => (takenBy(setup) ? `Press “${LABELS[takenBy(setup)]}”` : 'Crash a node');

/* Each step: the id of what it points at, and its words. */
const TOUR = [
  ['stage', () => 'Each circle is a node, and each dot is a message. A ring shows a timeout that is running out.'],
  ['stage', () => 'Click a node to crash it, or a message to lose it. Draw a line between the nodes to partition them.'],
  ['propose', () => `${firstMove(state.run.setup)}, and follow the messages. The verdict is at the top.`],
  ['fold', () => 'Press “more” for the timeline, to change the cluster, or to choose a mistake or a challenge.'],
];
const TOURED = 'quorate-toured';
let tourStep = TOUR.length;

function showTour(step) {
  tourStep = step;
  keepingFocus(() => ($('tour').hidden = step >= TOUR.length));
  document.querySelector('.pointed')?.classList.remove('pointed');
  if ($('tour').hidden) return remember(() => localStorage.setItem(TOURED, 'yes'));
  const [id, words] = TOUR[step];
  if (id !== 'stage') $(id).classList.add('pointed');
  $('tour')
    .querySelector('p')
    .replaceChildren(html('b', {}, `${step + 1} of ${TOUR.length} `), words());
  $('tour-next').textContent = step + 1 < TOUR.length ? 'next' : 'done';
  document.querySelector('.pointed')?.scrollIntoView({block: 'nearest'});
}
/* A notebook's frame has no storage, so every visit there is the first. */
function remember(use) {
  try {
    return use();
  } catch {
    return null;
  }
}

function listenToGuide() {
  on('help', 'click', () => showTour(0));
  on('tour-next', 'click', () => showTour(tourStep + 1));
  on('tour-skip', 'click', () => showTour(TOUR.length));
  if (!state.challenge && !remember(() => localStorage.getItem(TOURED))) showTour(0);
}
