/* The table of what the nodes hold: a row for each node, and a column for each index of the log, each transaction or
 * each key. Each shard has its own table. */
'use strict';

function drawTable() {
  const {setup, members} = state.run;
  if (faceOf(setup).own || steering.live) return drawFields();
  const {nodes} = standingShown();
  const title = faceOf(setup).table;
  const shards = new Map();
  for (const id of members.filter(one => nodes[one] && title)) {
    const {up, replicas, life, saved} = nodes[id];
    const wiped = !replicas.length && !isSharded(setup) ? [{shard: 0, cells: [], commit: -1}] : [];
    for (const {shard, cells: held, commit, checkpoint: known, leads, apart} of [...replicas, ...wiped]) {
      const checkpoint = commit < 0 ? 0 : Math.max(known, saved[shard] ?? 0);
      /* A log is compacted without an event, so its face may be behind. By default it keeps more entries than fit here. */
      const keeps = checkpoint > known ? (setup.options.snapshot_keep ?? Infinity) : Infinity;
      const cells = held.filter(cell => cell.order > checkpoint - keeps);
      if (!shards.has(shard)) shards.set(shard, []);
      if (!apart) shards.get(shard).push({id, up, leads: up && leads && life === 'leads', cells, commit, checkpoint});
    }
  }
  const tables = [...shards].sort(([a], [b]) => a - b);
  $('table').hidden = !title;
  const titles = tables.map(([shard]) => (shard ? `${title} of shard ${shard}` : title));
  const lengths = tables.map(([, rows]) => rows.length);
  if (changed($('table'), [titles, lengths])) {
    const rowsOf = count => allNodes(count + 1).map(() => html('tr'));
    $('table').replaceChildren(...titles.map((text, i) => html('table', {}, html('caption', {}, text), rowsOf(lengths[i]))));
  }
  tables.forEach(([, rows], i) => fillTable($('table').children[i], rows));
}

/* All named columns, or the last numbered ones that fit. These go on beyond the last entry, so that they keep their places. */
function columnsOf(rows, width) {
  const cells = rows.flatMap(row => row.cells);
  const named = new Map(cells.map(cell => [cell.order, cell.column]));
  const numbered = takenBy(state.run.setup) === 'propose' || isSharded(state.run.setup);
  const NAMED = faceOf(state.run.setup).takes ? 100 : 64;
  const wanted = numbered ? 57 : Math.max(NAMED, ...cells.map(cell => Math.ceil(widthOf(cell.text, false, 13)) + 8));
  const count = Math.max(1, Math.min(12, Math.floor(width / wanted)));
  const first = Math.max(0, Math.max(...named.keys(), ...rows.map(row => row.checkpoint)) - count);
  if (numbered) return {columns: allNodes(count).map(i => [first + i, `${first + i}`]), least: 0};
  const spare = faceOf(state.run.setup).takes ? allNodes(Math.max(0, count - named.size)) : []; /* nodes get no more */
  return {columns: [...[...named].sort(([a], [b]) => a - b), ...spare.map(i => [-i, ''])], least: named.size * wanted};
}

/* Only rows that have changed are drawn again. */
function fillTable(table, rows) {
  const commits = rows.some(row => row.commit >= 0);
  const beside = commits ? 92 : 36;
  const {columns, least} = columnsOf(rows, sizeOf('table').width - beside);
  const [head, ...lines] = table.rows;
  if (changed(head, [columns, commits, least])) {
    const names = columns.map(([, name]) => html('th', {scope: 'col'}, name));
    head.replaceChildren(html('td', {class: 'corner'}), ...names);
    if (commits) head.append(html('th', {scope: 'col', class: 'commit'}, 'commit'));
    table.style.minWidth = `${least + beside}px`;
    if (faceOf(state.run.setup).takes === 'transact') $('table').scrollLeft = least; /* the latest */
  }
  rows.forEach(({id, up, leads, cells, commit, checkpoint}, i) => {
    lines[i].className = up ? (leads ? 'leads' : '') : 'down';
    if (!changed(lines[i], [id, cells, commit, checkpoint, head.drawn])) return;
    const byOrder = new Map(cells.map(cell => [cell.order, cell]));
    const saved = columns.filter(([order]) => order > 0 && order <= checkpoint && !byOrder.has(order)).length;
    const entries = columns.slice(saved).map(([order]) => cellOf(byOrder.get(order), commit === order));
    const words = `checkpoint up to ${checkpoint}`;
    if (saved) entries.unshift(html('td', {class: 'final term0', colspan: saved, title: words}, words));
    lines[i].replaceChildren(html('th', {scope: 'row'}, `n${id}`), ...entries);
    if (commits) lines[i].append(html('td', {class: 'commit'}, commit < 0 ? '' : commit));
  });
}

function cellOf(cell, isCommit) {
  if (!cell) return html('td', {class: 'empty'});
  const {term, look, text, details} = cell;
  const period = term && `${faceOf(state.run.setup).term || 'term'} ${term}`;
  const title = [details || text, period, term && (look === 'final' ? 'committed' : 'not committed')];
  return html(
    'td',
    {class: `${look} ${shadeOf(term)}${isCommit ? ' mark' : ''}`, title: title.filter(Boolean).join(', ')},
    term && html('b', {}, parseInt(term, 10)),
    text,
  );
}
