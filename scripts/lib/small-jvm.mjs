/**
 * C1 and the serial collector halve the CPU time of a short-lived JVM. Do not use these options in benchmarks.
 * @type {readonly string[]}
 */
export const smallJvm = [
  '-XX:+UseSerialGC',
  '-XX:TieredStopAtLevel=1',
  // The option above shrinks the code cache to 48 MB, which is little for Spark's generated code.
  '-XX:ReservedCodeCacheSize=240m',
  // Avoids a full collection each time that the loaded classes outgrow their space.
  '-XX:MetaspaceSize=256m',
  // Page faults are slow in virtual machines.
  ...(process.platform === 'linux' ? ['-XX:+UseTransparentHugePages'] : []),
];
