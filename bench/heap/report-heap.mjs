// Preloaded into the daemon. On SIGUSR2 it prints the size of the live heap.
let count = 0;
process.on('SIGUSR2', () => {
  globalThis.gc();
  process.stderr.write(`heap ${++count}: ${process.memoryUsage().heapUsed}\n`);
});
