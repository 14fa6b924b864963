/* The run that is shown, for others: its hash, its link and its script. */
'use strict';

function hashNow() {
  const {hash, end} = state.run.moments[state.run.momentAt(state.s)];
  return {hash, events: end};
}
const pythonNow = async more => (await simulator('script', {run: state.run.number, t: timeShown(), ...more})).script;
const addressNow = () => writeAddress(state.run, timeShown(), hashNow().hash, state.challenge);
const linkNow = () => location.href.split('#')[0] + addressNow();
/* A page in a notebook has no address that others could open. */
const hasAddress = !steers && /^(https?|file):$/.test(location.protocol);

/* Shows the hash of a paused run. */
function drawHash() {
  const {hash, events} = hashNow();
  $('hash').textContent = `trace ${hash}, ${events.toLocaleString('en-US')} events`;
}
/* Puts the run into the browser's address. Only a reload finds the note about earlier runs. */
function keepAddress() {
  try {
    if (hasAddress) history.replaceState({others: state.others.length}, '', addressNow());
  } catch {
    /* a sandboxed frame may not change its address */
  }
}

/* For pages without clipboard permission. If the browser refuses this too, the text stays selected for the user. */
function copySelected(text) {
  const from = document.activeElement;
  const area = html('textarea', {id: 'copying', readonly: true, 'aria-label': 'the text to copy'}, text);
  $('verdict').append(area);
  area.select();
  if (document.execCommand('copy')) {
    area.remove();
    from.focus({preventScroll: true});
    return true;
  }
  area.addEventListener('blur', () => {
    area.remove();
    say('');
  });
  say('The browser does not let this page copy. The text is selected below: copy it yourself.');
  return false;
}
async function copy(text, button) {
  button.label ||= button.textContent;
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    if (!copySelected(text)) return;
  }
  button.textContent = 'copied';
  setTimeout(() => {
    button.textContent = button.label;
  }, 1200);
}

function listenToSharing() {
  $('link').hidden = !hasAddress;
  for (const [id, more] of [['python', {}], ['keep', {regression: true}]])
    on(id, 'click', () => inTurn(() => pythonNow(more)).then(script => copy(script, $(id)), error => say(error.message)));
  on('link', 'click', async () => copy(await inTurn(linkNow), $('link')));
}
