// A gRPC proxy that lets its parent process hold or fail each call, before and after the daemon gets it.
// It prints its port, and then `ID before NAME` and `ID after NAME`. The parent answers `ID pass` or `ID fail`.
import { connect, createServer } from 'node:http2';
import { createInterface } from 'node:readline';
import { buffer } from 'node:stream/consumers';

const daemon = connect(`http://${process.argv[2]}`);
const waiting = new Map();
let questions = 0;

createInterface({ input: process.stdin })
  .on('line', (line) => {
    const [id, answer] = line.split(' ');
    waiting.get(id)(answer === 'pass');
    waiting.delete(id);
  })
  .on('close', () => process.exit(0));

/** gRPC frames each message with this many bytes. */
const prefixBytes = 5;

function mayPass(when, name) {
  const id = String(questions++);
  console.log(`${id} ${when} ${name}`);
  return new Promise((resolve) => waiting.set(id, resolve));
}

async function askDaemon(headers, body) {
  const response = {};
  const request = daemon.request(headers).end(body);
  request.on('response', (value) => (response.headers = value));
  request.on('trailers', (value) => (response.trailers = value));
  response.body = await buffer(request);
  return response;
}

async function forward(stream, headers) {
  const body = await buffer(stream.iterator({ destroyOnReturn: false }));
  // While a call is slow, a timer makes the jar send an empty GetServerInfo. The proof does not count it.
  const name = body.length === prefixBytes ? 'Ping' : headers[':path'].split('/').at(-1);
  const response = (await mayPass('before', name)) && (await askDaemon(headers, body));
  if (response === false || !(await mayPass('after', name))) {
    // FAILED_PRECONDITION, which no client retries.
    const status = { 'grpc-status': '9', 'grpc-message': 'failed by the proof' };
    stream.respond({ 'content-type': 'application/grpc', ...status }, { endStream: true });
  } else if (response.trailers === undefined) {
    stream.respond(response.headers, { endStream: true });
  } else {
    stream.respond(response.headers, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers(response.trailers)).end(response.body);
  }
}

const server = createServer().on('stream', (stream, headers) => {
  // A client may cancel a call while it is held.
  stream.on('error', () => undefined);
  forward(stream, headers).catch(() => stream.destroy());
});
server.listen(0, '127.0.0.1', () => console.log(server.address().port));
