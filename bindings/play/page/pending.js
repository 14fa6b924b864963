/* The messages in flight and the timers that are set, each with its buttons. */
'use strict';

/* Buttons that are disabled outright would lose the focus. */
const enablePending = enabled => ($('pending').ariaDisabled = enabled ? null : 'true');

function drawPending() {
  const {pending} = steering;
  const box = $('pending');
  enablePending(!state.playing && pending);
  if (box.ariaDisabled || !changed(box, pending)) return;
  const {held, messages, timers, more, now} = pending;
  const act = (text, x, title) => html('button', {title, onclick: () => box.ariaDisabled || touch(x)}, text);
  const row = (kind, who, words, title, ...buttons) =>
    html('li', {class: kind}, html('b', {}, who), html('bdi', {title}, words), buttons);
  const ofMessage = ({says, all, ...x}) =>
    row(
      'flying',
      `${nameOf(x.node)} → ${nameOf(x.to)}`,
      faceOf(state.run.setup).own && Math.max(x.node, x.to) < CLIENTS[0] ? all : says,
      all,
      act('deliver', {is: 'deliver', ...x}),
      act('lose', {is: 'lose', ...x}),
    );
  const ofTimer = ({says, due, ...x}) => {
    const words = `${says}, ${due > now ? `in ${+((due - now) / 1e6).toFixed(1)} ms` : 'due'}`;
    return row('timer', nameOf(x.node), words, words, act('fire', {is: 'expire', ...x}));
  };
  const hold = held
    ? act('release', {is: 'release'}, 'end the hold; other faults stay')
    : act('hold', {is: 'hold'}, 'messages and timers wait for your clicks, even while time passes');
  refill(box, [
    html('p', {}, html('b', {}, `Messages ${held ? 'held' : 'in flight'}: ${messages.length + more}`), hold),
    html('ul', {}, messages.map(ofMessage), more > 0 && html('li', {}, `and ${more} more`)),
    html('p', {}, html('b', {}, `Timers: ${timers.length}`)),
    html('ul', {}, timers.map(ofTimer)),
  ]);
}
