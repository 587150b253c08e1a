// Long entries show their first lines until somebody wants them whole.
import { plural } from '../../units';
import type { Range } from './matches';

const most = 5; // lines that are shown as they are
const first = 3;
const wide = 2000; // characters

export interface Folded { parts: Range[]; rest: string }

// fold returns the parts of a text to show, and says what is left out. A match that is not in the first lines is shown with
// its line.
export function fold(text: string, hits: Range[]): Folded {
  if (text.length <= wide && !text.includes('\n')) return { parts: [[0, text.length]], rest: '' };
  const ends: number[] = [];
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) ends.push(at);
  if (text.endsWith('\n')) ends.pop();
  const lines = ends.length + 1;
  const cut = lines > most ? ends[first - 1] : text.length;
  if (cut > wide) {
    const left = text.length - wide;
    return { parts: [[0, wide]], rest: `+ ${plural(left, 'character')}` };
  }
  if (cut === text.length) return { parts: [[0, cut]], rest: '' };
  const parts: Range[] = [[0, cut]];
  let rest = lines - first;
  if (hits.length && hits[0][0] > cut) {
    const from = text.lastIndexOf('\n', hits[0][0]) + 1;
    const end = text.indexOf('\n', hits[0][0]);
    parts.push([from, Math.min(from + wide, end < 0 ? text.length : end)]);
    rest--;
  }
  return { parts, rest: `+ ${plural(rest, 'line')}` };
}
