// Serves the bit-flip tests of the Python, Go and Rust clients, which start this script as a child process.
//
// For each route it prints a line `DAEMON DESTINATION WORD COUNT`. The test publishes DESTINATION/file, which repeats
// WORD COUNT times, and answers with an empty line. The script exits with a failure unless a bit was flipped on
// every route and every published file is correct.
import { createInterface } from 'node:readline';
import { routes, startFlippingLake, toAws } from '../support/bit-flips/flipping-lake.js';

const replies = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const lake = await startFlippingLake();

function fail(word: string, problem: string): void {
  process.stderr.write(`${word}: ${problem}\n`);
  process.exitCode = 1;
}

for (const { word, count, destination, signings } of [...routes, ...toAws]) {
  const before = await lake.signings();
  process.stdout.write(`${lake.daemon} ${destination} ${word} ${count}\n`);
  if ((await replies.next()).done === true) {
    fail(word, 'the test ended before it had published the file');
    break;
  }
  if (!lake.wasFlipped(word)) fail(word, 'no bit was flipped');
  const calls = (await lake.signings()) - before;
  if (calls !== (signings ?? calls)) fail(word, `the client called SignParts ${calls} times`);
  const published = await lake.read(`${destination}/file`);
  if (published === undefined) fail(word, 'the file was not published');
  else if (!Buffer.from(word.repeat(count)).equals(published)) fail(word, 'the published file is damaged');
}
await lake.stop();
process.stdin.destroy();
