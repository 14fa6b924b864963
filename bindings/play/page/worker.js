/* The simulator's thread. It carries the page's requests to qrt_cluster_play in the core, which is WebAssembly. */
'use strict';

/* Returns a function from a request to its answer, both as JSON. */
async function loadCore(bytes) {
  let core;
  const memory = () => new DataView(core.memory.buffer);
  const bytesAt = (at, size) => new Uint8Array(core.memory.buffer, at, size);
  const textAt = at => {
    const all = new Uint8Array(core.memory.buffer);
    return new TextDecoder().decode(all.slice(at, all.indexOf(0, at)));
  };

  /* The WASI calls provided are a clock, random bytes and message output. All others are refused. */
  const REFUSED = 52;
  const BAD_FILE = 8;
  const system = {
    clock_time_get: (_, __, at) => (memory().setBigUint64(at, BigInt(Math.round(performance.now() * 1e6)), true), 0),
    random_get: (at, size) => (crypto.getRandomValues(bytesAt(at, size)), 0),
    environ_sizes_get: (count, size) => (memory().setUint32(count, 0, true), memory().setUint32(size, 0, true), 0),
    environ_get: () => 0,
    fd_prestat_get: () => BAD_FILE,
    fd_write(_, parts, count, written) {
      let size = 0;
      let text = '';
      for (let at = parts; at < parts + 8 * count; at += 8) {
        const part = bytesAt(memory().getUint32(at, true), memory().getUint32(at + 4, true));
        text += new TextDecoder().decode(part.slice());
        size += part.length;
      }
      memory().setUint32(written, size, true);
      console.warn(text);
      return 0;
    },
    proc_exit: code => {
      throw new Error(`the simulator ended with ${code}`);
    },
  };
  const module = await WebAssembly.compile(bytes);
  const imports = {};
  for (const {module: from, name} of WebAssembly.Module.imports(module)) {
    imports[from] ||= {};
    imports[from][name] = system[name] || (() => REFUSED);
  }
  core = (await WebAssembly.instantiate(module, imports)).exports;
  core._initialize();

  function withString(text, call) {
    const encoded = new TextEncoder().encode(`${text}\0`);
    const at = core.malloc(encoded.length);
    bytesAt(at, encoded.length).set(encoded);
    const result = call(at);
    core.free(at);
    return result;
  }
  /* This cluster only owns the session: each run of the page has a setup of its own. */
  const place = core.malloc(4);
  withString('null', protocol => core.qrt_cluster_new(place, protocol, 0, 0, 0));
  const owner = memory().getUint32(place, true);
  self.memory = core.memory; /* for bench/speed/play.py */
  return request => textAt(withString(request, at => core.qrt_cluster_play(owner, at)));
}

/* The first message is the core. */
onmessage = ({data: bytes}) => {
  const loaded = loadCore(bytes);
  onmessage = ({data: request}) =>
    loaded.then(answer => postMessage(answer(request))).catch(error => postMessage(JSON.stringify({error: error.message})));
};
