import { distance as editDistance } from 'fastest-levenshtein';

/**
 * Finds a "did you mean" suggestion. It prefers a candidate that starts with `word`, then one within a small
 * edit distance.
 */
export function nearest(word: string, candidates: Iterable<string>): string | undefined {
  const all = [...candidates];
  const begun = all.filter(
    (candidate) => word !== '' && candidate.toLowerCase().startsWith(word.toLowerCase()),
  );
  return closest(word, begun, Infinity) ?? closest(word, all, Math.max(2, Math.floor(word.length / 3)) + 1);
}

function closest(word: string, candidates: readonly string[], below: number): string | undefined {
  let best: string | undefined;
  let bestDistance = below;
  for (const candidate of candidates) {
    const distance = editDistance(word.toLowerCase(), candidate.toLowerCase());
    if (distance < bestDistance) {
      best = candidate;
      bestDistance = distance;
    }
  }
  return best;
}
