/* The keyboard. A key also works while its button is hidden. */
'use strict';

/* The keys that select a node. With more than nine nodes, a number has two digits. */
const present = () => standingShown().nodes.length - 1;
const numbers = () => (present() > 9 ? `01–${present()}` : `1–${present()}`);
let typed = '';
/* The node whose number this digit completes, or 0. */
function nodeOf(key) {
  typed = /^\d$/.test(key) ? typed + key : '';
  if (present() > 9 && typed.length === 1) {
    say(`Node ${typed}…: type the second digit.`);
    return 0;
  }
  const node = +typed;
  if (typed.length > 1) say('');
  typed = '';
  return node <= present() ? node : 0;
}
const KEYS = {
  k: playOrPause,
  ' ': playOrPause,
  ArrowRight: () => step(1),
  ArrowLeft: () => step(-1),
  Home: () => go(0),
  End: () => go(state.run.seen),
  m: () => nextMessage(null),
  c: () => nextClient(),
  a: addNode,
  p: propose,
  '/': split,
  h: heal,
};
const MOVES = /^(Arrow|Page|Home|End)/; /* the keys that change a list, a number or a slider */
function pressKey(event) {
  const {key, target} = event;
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  if (state.menu && !/INPUT|SELECT/.test(target.tagName)) {
    if (!pressInMenu(key, nodeOf(key))) return;
  } else if (/INPUT|SELECT|TEXTAREA/.test(target.tagName) && (target.type !== 'range' || MOVES.test(key))) {
    if (key === 'Escape') target.blur();
    return;
  } else if (/^\d$/.test(key)) {
    const node = nodeOf(key);
    if (!node) return;
    openNode(node);
  } else if (target.id === 'runs' && state.others.length && /^Arrow(Up|Down)$/.test(key)) turnRuns(key === 'ArrowDown');
  else if (KEYS[key] && !(key === ' ' && target.tagName === 'BUTTON')) KEYS[key]();
  else return;
  event.preventDefault();
}
function pressInMenu(key, number) {
  const {box, node, message, client} = state.menu;
  const items = [...box.querySelectorAll('[role=menuitem]')];
  const at = items.indexOf(document.activeElement);
  const item = items.find(one => one.dataset.key === key);
  if (item) item.click();
  else if (key === 'Escape') shutMenu(true);
  else if (key === 'm' && message) nextMessage(message);
  else if (key === 'c' && client) nextClient();
  else if (key === 'ArrowDown') items[(at + 1) % items.length].focus();
  else if (key === 'ArrowUp') items[(at + items.length - 1) % items.length].focus();
  else if (node && number && number !== node) touchLink(node, number);
  else return false;
  return true;
}

/* After the pointer has used a control, keys control the run again. A control that was used by keys keeps the focus. */
function listenToKeys() {
  let pointed = false;
  addEventListener('pointerdown', () => (pointed = true), true);
  addEventListener('keydown', () => (pointed = false), true);
  addEventListener('change', ({target}) => pointed && target.matches('select, #speed') && target.blur());
  addEventListener('click', event => event.detail && event.target.closest('button')?.blur(), true);
  addEventListener('keydown', pressKey);
}
