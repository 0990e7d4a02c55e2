// The status page of real nodes, with its script run by jsdom.
//
//   test/page/run BUILD
'use strict';
const assert = require('node:assert/strict');
const {spawn} = require('node:child_process');
const {createHash} = require('node:crypto');
const {once} = require('node:events');
const fs = require('node:fs');
const net = require('node:net');
const os = require('node:os');
const path = require('node:path');
const {JSDOM, VirtualConsole} = require('jsdom');

const counter = path.join(process.argv[2], 'samples', 'counter');
const host = '127.0.34.1'; // no other test takes ports there
const token = 'the-token-of-this-test';
const markup = '<i>role</i>';
const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'page-test-'));
const children = [];
process.on('exit', () => {
  children.forEach(child => child.kill('SIGKILL'));
  fs.rmSync(folder, {recursive: true, force: true, maxRetries: 10});
});

async function free_addresses(count) {
  const all = Array.from({length: count}, () => net.createServer().listen(0, host));
  await Promise.all(all.map(one => once(one, 'listening')));
  const out = all.map(one => host + ':' + one.address().port);
  await Promise.all(all.map(one => once(one.close(), 'close')));
  return out;
}

function start(name, ...more) {
  const child = spawn(counter,
    ['node', '--name', name, '--durable', '--partitions', '4',
     '--data', path.join(folder, name), ...more],
    {stdio: ['ignore', 'ignore', 'inherit']});
  children.push(child);
  return child;
}

// Until its assertions hold; after a minute they fail.
async function eventually(check) {
  for (const end = Date.now() + 60000; ;) {
    try {
      return await check();
    } catch (e) {
      if (Date.now() > end) throw e;
    }
    await new Promise(go_on => setTimeout(go_on, 50));
  }
}

// jsdom has no fetch, and no streams: it gets those of Node.js.
async function open_page(url) {
  const html = await eventually(async () => (await fetch(url)).text());
  const virtualConsole = new VirtualConsole();
  virtualConsole.on('jsdomError', e => {
    console.error(e);
    process.exit(1);
  });
  return new JSDOM(html, {
    url, virtualConsole, runScripts: 'dangerously', pretendToBeVisual: true,
    beforeParse: window => Object.assign(window, {
      fetch: (to, how) => fetch(new URL(to, url), how),
      AbortController, AbortSignal, TextDecoderStream}),
  }).window.document;
}

async function main() {
  const [http, first_link, second_link] = await free_addresses(3);
  const access = path.join(folder, 'access.toml');
  fs.writeFileSync(access, `[[caller]]
name = "reader"
roles = ["read"]
token_sha256 = "${createHash('sha256').update(token).digest('hex')}"
`);
  const start_first = () => start('n1', '--listen', first_link, '--http', http,
                                  '--set', 'http.access=' + access);
  const first = start_first();
  const page = await open_page(`http://${http}/`);
  const $ = id => page.getElementById(id);
  const texts = (selector, within = page) =>
    [...within.querySelectorAll(selector)].map(x => x.textContent);
  const rows = selector =>
    [...page.querySelectorAll(selector)].map(row => texts('td', row));
  const type = text => {
    $('token').value = text;
    $('use').click();
  };

  console.log('it asks for a token, and shows nothing without');
  await eventually(() => assert(!$('ask').hidden));
  assert.deepEqual(rows('#nodes tr'), []);
  type('two words');
  assert.equal($('status').textContent, 'a token is one word');

  console.log('with one it shows the node, its partitions and its disk');
  type(` ${token} `);
  await eventually(() => {
    assert($('ask').hidden);
    assert.match($('status').textContent, /^seen by n1 .*leader n1/);
    assert.deepEqual(texts('#regions .running'), ['0', '1', '2', '3']);
    assert.deepEqual(rows('#regions tr').slice(1), [['n1', 'up', '4', '4', '0']]);
  });

  console.log('it follows what happens, and text stays text');
  start('n2', '--listen', second_link, '--join', first_link,
        '--set', 'roles=' + markup);
  await eventually(() => {
    assert.deepEqual(rows('#nodes tr').map(row => [row[1], row[2], row[5], row[7]]),
                     [['n1', 'up', '', 'counter 2'], ['n2', 'up', markup, 'counter 2']]);
    assert.deepEqual(rows('#regions tr').slice(1),
                     [['n1', 'up', '4', '0', '0'], ['n2', 'up', '4', '0', '0']]);
    assert(texts('#events div').some(x => /node_up .*n2/.test(x)));
  });
  assert.deepEqual(texts('i'), []);

  console.log('it says that its node is gone, and keeps what it had');
  first.kill('SIGKILL');
  await once(first, 'exit');
  await eventually(() => assert(!$('silence').hidden));
  assert.match($('silence').textContent, /^This node does not answer\. What follows/);
  assert.equal(page.body.className, 'stale');
  assert.equal(rows('#nodes tr').length, 2);

  console.log('it goes on when the node is back, and shows each event once');
  const before = texts('#events div').length;
  start_first();
  await eventually(() => {
    assert($('silence').hidden);
    assert.equal(page.body.className, '');
    assert(texts('#events div').slice(before).some(x => /node_up .*n1/.test(x)));
  });
  const numbers = texts('#events div').map(x => parseInt(x));
  assert.deepEqual(numbers, numbers.map((_, i) => numbers[0] + i));
}

main().then(() => process.exit(0), e => {
  console.error(e);
  process.exit(1);
});
