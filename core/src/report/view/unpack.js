/* The only uncompressed script of a page. It unpacks the main script, which the page's policy allows by its hash. */
'use strict';

/* Decodes what pack.py or page.c has written: five digits are four bytes. */
function fromBase85(text) {
  const digits = `${text.replaceAll('~', '<').replaceAll('}', '>')}||||`; /* the highest digit fills the last group */
  const words = new DataView(new ArrayBuffer(digits.length));
  for (let at = 0; at < text.length; at += 5) {
    let word = 0;
    for (let i = at; i < at + 5; i++) word = word * 85 + digits.charCodeAt(i) - 40;
    words.setUint32((at / 5) * 4, word);
  }
  return words.buffer.slice(0, Math.floor((text.length * 4) / 5));
}
function unpacked(id) {
  const bytes = fromBase85(document.getElementById(id).textContent);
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
