// A line of a row is cut so that the matches of the query are in sight, however deep in the line they are.
import type { Span } from './ansi';
import { merged, type Range, type Term } from './matches';

// Piece is a text of one kind: "em" for the message, "i" for what is quiet, "" for values, or else a class.
export interface Piece {
  kind: string;
  text: string;
  styled?: Span[];
}

// Shown is the part of a piece that a row has.
export interface Shown extends Piece {
  hits: Range[];
  from?: number;
  to?: number;
}

const beyond = 400; // characters of a line that are drawn behind its last window's start

// windowsOf returns the parts of a text that fit into `room` characters and have its beginning and all anchors. The
// last part runs on beyond the room.
function windowsOf(text: string, anchors: Range[], room: number): Range[] {
  const windows: Range[] = [[0, 0]];
  if (anchors.some(([, to]) => to >= room)) {
    const free = anchors.reduce((left, [from, to]) => left - (to - from) - 2, room - 1);
    const share = Math.max(4, Math.floor(free / (anchors.length + 1)));
    const lead = Math.ceil(share * 0.75);
    windows[0][1] = share;
    for (const [from, to] of anchors.sort((a, b) => a[0] - b[0])) {
      const last = windows.at(-1)!;
      const early = Math.max(0, from - lead);
      const end = to + share - lead;
      if (early <= last[1] + 2) last[1] = Math.max(last[1], end);
      else windows.push([early + text.slice(early, from).indexOf(' ') + 1, end]);
    }
  }
  windows.at(-1)![1] += Math.max(beyond, room);
  return windows;
}

// excerpt marks the matches in the pieces of a line, and leaves out what keeps the first match of a term out of sight.
export function excerpt(pieces: Piece[], terms: Term[], room: number): Shown[] {
  const anchors: Range[] = [];
  let text = '';
  const marked = pieces.map((piece) => {
    const start = text.length;
    text += piece.text;
    const found = terms.map((term) => term(piece.text));
    found.forEach(([first], i) => {
      if (first && !terms[i].passive) anchors[i] ??= [start + first[0], start + Math.min(first[1], first[0] + 40)];
    });
    return { ...piece, start, hits: merged(found.flat()) };
  });
  // Characters of Chinese, Japanese and Korean are wider.
  const wide = text.slice(0, room).match(/[\u2e80-\ud7ff]/g)?.length ?? 0;
  return windowsOf(text, anchors.filter(Boolean), room - Math.floor(wide * 0.45)).flatMap(([from, to], i) => [
    ...(i ? [{ kind: 'i', text: '… ', hits: [] }] : []),
    ...marked
      .filter((piece) => piece.start < to && piece.start + piece.text.length > from)
      .map((piece) => ({
        ...piece,
        from: Math.max(0, from - piece.start),
        to: Math.min(piece.text.length, to - piece.start),
      })),
  ]);
}
