/* A run as a Python script, which prints the same trace hash. */
'use strict';

function pythonOption([name, value]) {
  const plain = {true: 'True', false: 'False'};
  return `${name}=${/^(0|[1-9]\d*)$/.test(value) ? value : Object.hasOwn(plain, value) ? plain[value] : JSON.stringify(value)}`;
}

/* A delay or jitter of 0 is the profile's, and Python would warn of it. */
const isDefault = ([name, value]) => value === '' || (['delay', 'jitter'].includes(name) && parseFloat(value) === 0);

function pythonTouch(touch, nodes) {
  const line = `${TOUCHES[touch.is].python(touch, nodes)}  # ${saysTouch(touch).replace(/[\s\0]+/g, ' ')}`;
  if (!touch.refused) return [line];
  return touch.refused.counts ? ['try:', `    ${line}`, 'except q.QuorateError:', '    pass  # the cluster refuses it'] : [];
}

function pythonScript(run, t, {hash, events}) {
  const {setup} = run;
  const given = Object.entries(setup.options).filter(option => !isDefault(option));
  const lines = [];
  if (hasClients(setup) && !setup.recorded) lines.push('c1, c2 = c.client(), c.client()');
  else if (run.touches.some(touch => TOUCHES[touch.is].asks))
    lines.push(`c1, c2 = ${CLIENTS.map(id => `q.Client(c, ${id})`).join(', ')}`);
  let now = 0;
  const pass = to => {
    lines.push(`c.run("${to - now}ns")`); /* 0ns runs the remaining events of that instant */
    now = to;
  };
  for (const touch of run.touchesAt(t)) {
    if (touch.steps === undefined) pass(touch.t);
    else {
      if (touch.t - 1 > now) pass(touch.t - 1);
      lines.push(`c.step(${touch.steps})`);
      now = touch.t;
    }
    lines.push(...pythonTouch(touch, +setup.options.nodes));
  }
  pass(t);
  lines.push(`print(c.hash, len(c.trace))  # ${hash} ${events}`);
  const cluster = `with q.Cluster("${setup.protocol}", ${given.map(pythonOption).join(', ')}) as c:`;
  return ['import quorate as q', '', cluster, ...lines.map(line => `    ${line}`), ''].join('\n');
}
