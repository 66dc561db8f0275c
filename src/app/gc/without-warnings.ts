import type { Logger } from '../../ports/logger.js';

/** The user of a program did not ask for `gc`, and would take its problems for those of the program's own job. */
export function withoutWarnings(logger: Logger): Logger {
  const info = logger.info.bind(logger);
  return { debug: logger.debug.bind(logger), info, warn: info, error: info };
}
