// The text of a line with its colours, the matches of the query, and the words that can be clicked.
import type { ComponentChildren } from 'preact';
import type { Span } from './ansi';
import type { Range } from './matches';

interface Props { text: string; from?: number; to?: number; styled: Span[]; hits: Range[] }

// LineText shows the text between from and to. It splits it wherever a colour or a match begins or ends.
export function LineText({ text, from = 0, to = text.length, styled, hits }: Props) {
  const colours = styled.filter((s) => s.to > from && s.from < to);
  const found = hits.filter(([a, b]) => b > from && a < to);
  if (!colours.length && !found.length) return <>{text.slice(from, to)}</>;
  const cuts = [...colours.flatMap((s) => [s.from, s.to]), ...found.flat()].filter((at) => at > from && at < to);
  const all = [...new Set([from, ...cuts, to])].sort((a, b) => a - b);
  const out: ComponentChildren[] = [];
  let s = 0, h = 0;
  for (let i = 0; i + 1 < all.length; i++) {
    const at = all[i];
    while (s < colours.length && colours[s].to <= at) s++;
    while (h < found.length && found[h][1] <= at) h++;
    let piece: ComponentChildren = text.slice(at, all[i + 1]);
    if (h < found.length && found[h][0] <= at) piece = <mark>{piece}</mark>;
    out.push(s < colours.length && colours[s].from <= at ? <span class={colours[s].style}>{piece}</span> : piece);
  }
  return <>{out}</>;
}

const word = /\/?[\p{L}\p{N}_](?:[\p{L}\p{N}_.:@/+-]*[\p{L}\p{N}_])?/gu;
const most = 2000;

// Words shows the text with buttons for its words, the first ones at least. The first can be reached by the Tab key.
// A word ends at a gap, where the stored line has a colour's code, because no filter would find text across it.
export function Words({ text, from = 0, to = text.length, styled, hits, gaps }: Props & { gaps: number[] }) {
  const out: ComponentChildren[] = [];
  let end = from, n = 0;
  const words = [0, ...gaps].flatMap((at, i) => Array.from(text.slice(at, gaps[i]).matchAll(word), (m) => [m[0], at + m.index] as const));
  for (const [w, index] of words) {
    if (index < from) continue;
    if (n === most || index >= to) break;
    if (index > end) out.push(<LineText text={text} from={end} to={index} styled={styled} hits={hits} />);
    end = index + w.length;
    out.push(<span class="word" data-at={index} role="button" aria-haspopup="menu" tabIndex={n++ ? -1 : 0}><LineText text={text} from={index} to={end} styled={styled} hits={hits} /></span>);
  }
  return <>{out}<LineText text={text} from={end} to={to} styled={styled} hits={hits} /></>;
}
