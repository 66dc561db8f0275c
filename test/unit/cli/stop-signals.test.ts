import { EventEmitter } from 'node:events';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { onStopSignal } from '../../../src/cli/stop-signals.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it.each(['SIGINT', 'SIGTERM'])('a forwarded copy of %s is ignored, but a later signal is not', (name) => {
  const [source, callback] = [new EventEmitter(), vi.fn()];
  onStopSignal(source, callback);
  source.emit(name);
  source.emit(name);
  expect(callback).toHaveBeenCalledTimes(1);
  vi.runAllTimers();
  source.emit(name);
  expect(callback).toHaveBeenCalledTimes(2);
});

it('a command that stops listening survives the forwarded copy, and a later signal finds no handler', () => {
  const source = new EventEmitter();
  const forget = onStopSignal(source, () => forget());
  source.emit('SIGINT');
  expect(source.emit('SIGINT')).toBe(true);
  vi.runAllTimers();
  expect(source.emit('SIGINT')).toBe(false);
});

it('an ignored signal does not hide one that follows at once', () => {
  const [source, callback] = [new EventEmitter(), vi.fn()];
  onStopSignal(source, callback, vi.fn(() => false).mockReturnValueOnce(true));
  source.emit('SIGTERM');
  expect(callback).not.toHaveBeenCalled();
  source.emit('SIGTERM');
  expect(callback).toHaveBeenCalledTimes(1);
});
