// Loaded into the daemon with --import. It replaces the system's resolver, so that no query leaves this machine.
import dns from 'node:dns';
import { Agent, get } from 'node:http';
import { isIP } from 'node:net';
import tls from 'node:tls';

// A machine's OpenSSL configuration may prefer another group, which can triple the CPU time of a handshake.
tls.DEFAULT_ECDH_CURVE = process.env.TLS_CURVE;

// Node runs at most two calls of getaddrinfo at a time: half of its thread pool.
const agent = new Agent({ keepAlive: true, maxSockets: 2 });
const systemLookup = dns.lookup;
const found = { address: '127.0.0.1', family: 4 };

dns.lookup = (host, options, callback) => {
  if (isIP(host) !== 0) return systemLookup(host, options, callback);
  // The sink counts the lookup, and responds after its delay.
  get(`${process.env.SINK_ENDPOINT}/_sink/lookup`, { agent }, (response) => {
    response.resume();
    if (options.all) callback(null, [found]);
    else callback(null, found.address, found.family);
  }).on('error', callback);
};
