/* The settings at the top: protocol, size, seed, mistake and challenge. */
'use strict';

function drawSettings() {
  const {setup} = state.run;
  const {protocol, options} = setup;
  const mistakes = [...new Set([...huntsOf(setup), mistakeOf(setup)])].filter(Boolean); /* an address may name any */
  const choose = (id, choices, value) => {
    if (changed($(id), choices)) $(id).replaceChildren(...choices.map(([name, text]) => html('option', {value: name}, text)));
    $(id).value = value;
  };
  choose(
    'protocol',
    state.protocols.map(({name}) => [name, name]),
    protocol,
  );
  /* The open list describes each choice. The closed one has room only for the name of the chosen. */
  const chooseBriefly = (id, choices, value) => {
    const shown = choices.map(([name, text]) => [name, name && name === value ? name : text]);
    choose(id, shown, value);
    $(id).style.width = `${Math.ceil(widthOf($(id).selectedOptions[0]?.text ?? '')) + 44}px`;
  };
  const none = ['', mistakes.length ? 'without a mistake' : 'no mistakes'];
  chooseBriefly('bug', [none, ...mistakes.map(({name}) => [name, `with the mistake ${name}`])], options.bug);
  const challenges = CHALLENGES.map(({name, title}) => [name, title]);
  chooseBriefly('challenge', [['', 'challenges'], ...challenges], state.challenge?.name ?? '');
  $('bug').disabled = !mistakes.length;
  $('count').value = options.nodes;
  $('seed').value = options.seed;
  $('shards').value = options.shards || 0;
  $('shards').parentNode.hidden = !GROUPS.includes(protocol);
  document.title = `Quorate: ${protocol}`;
  drawLegend();
}

/* Starts a new run. A cluster that is too small for its protocol grows. */
async function startAnew(setup) {
  await inTurn(async () => {
    const {nodes} = await simulator('fewest', setup);
    const grows = nodes > +setup.options.nodes;
    state.challenge = null;
    await startNow(grows ? {...setup, options: {...setup.options, nodes: String(nodes)}} : setup, [], null);
    if (grows) say(`${isSharded(setup) ? 'A shard' : setup.protocol} needs at least ${nodes} nodes.`);
  });
  play(true);
}

/* A new setting discards the run. So a value that keys only pass through counts after Enter. */
function onChoice(id, act) {
  const ASKS = 'Press Enter to choose this.';
  let browses = false;
  const end = () => {
    const asked = state.word === ASKS;
    if (asked) say('');
    return asked;
  };
  on(id, 'keydown', event => {
    browses = !event.altKey && (MOVES.test(event.key) || ($(id).options && /^\S$/.test(event.key)));
    if (event.key !== 'Enter' || !end()) return;
    event.preventDefault();
    act();
  });
  on(id, 'pointerdown', () => (browses = false));
  on(id, 'change', () => {
    if (browses) return say(ASKS);
    end();
    return act();
  });
  on(id, 'blur', () => end() && drawSettings());
}

function listenToSettings() {
  const size = () => ({nodes: $('count').value, seed: $('seed').value});
  /* Options belong to a protocol, with or without shards. So these two settings drop them. */
  onChoice('protocol', () => startAnew(plainSetup($('protocol').value, size())));
  onChoice('shards', () => {
    const shards = $('shards').value;
    startAnew(plainSetup($('protocol').value, {...size(), ...(+shards !== 0 && {shards})}));
  });
  for (const id of ['count', 'seed'])
    onChoice(id, () => startAnew({protocol: state.run.setup.protocol, options: {...state.run.setup.options, ...size()}}));
  onChoice('bug', () => again({bug: $('bug').value, ...needs($('bug').value)}));
  onChoice('challenge', async () => {
    await chooseChallenge($('challenge').value);
    play(true);
  });
  on('anew', 'click', async () => {
    await start({...state.run.setup, recorded: false});
    play(true);
  });
  on('fold', 'click', () => {
    const unfolded = document.body.classList.toggle('unfolded');
    $('fold').setAttribute('aria-expanded', unfolded);
    $('fold').textContent = unfolded ? 'less' : 'more';
  });
}
