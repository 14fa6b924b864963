/* The only uncompressed script of a page. It unpacks the main script, which the page's policy allows by its hash. */
'use strict';

function unpacked(id, decode = text => Uint8Array.from(atob(text), c => c.charCodeAt(0))) {
  const bytes = decode(document.getElementById(id).textContent);
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream('gzip')));
}
function giveUp(error) {
  document.body.textContent = `This page cannot be shown: ${error.message}`;
  throw error;
}

(async () => {
  const script = document.createElement('script');
  script.type = document.getElementById('page').dataset.type || '';
  script.textContent = await unpacked('page').text();
  document.body.append(script);
})().catch(giveUp);
