// Colours of terminals. A line is shown in them and never with their codes; what is copied or saved has neither. Marks that turn
// the direction of text are left out, too: with them a line could be read as another one.
import { marks } from '../../text';

// Codes also come escaped as text, by JSON or by syslog daemons. Such a text is no code if its backslash is escaped itself, or if a
// word in brackets follows it, as in #033[main].
const backslash = String.raw`\\(?=[ux0])(?<=(?:^|[^\\])(?:\\\\)*\\)`;
const escape = String.raw`(?:\x1b|\x9b|${backslash}u001[bB]|(?:${backslash}(?:x1[bB]|033)|#033)(?=\[(?:[\d?;]|[mK](?!\w+\]))))`;
const codes = new RegExp(String.raw`${escape}\[([0-9;:]*)m|\x9b([0-9;:]*)m|${escape}\[[0-9;:?<=>]*[ -/]*[@-~]|(?:\x1b\]|\x9d)[^\x07\x1b\x9c]*(?:\x07|\x1b\\|\x9c)?|\x1b[ -/]*[0-~]?|[\x00-\x08\x0b-\x1f${marks}]`, 'g');
const any = new RegExp(String.raw`[\x00-\x08\x0b-\x1f${marks}]|\\u001b|\\x1b|\\033|#033`, 'i');

export const plain = (text: string) => (any.test(text) ? spans(text).text : text);

// Span is a part of the plain text with its classes.
export interface Span { from: number; to: number; style: string }

const names = ['black', 'red', 'green', 'yellow', 'blue', 'magenta', 'cyan', 'white'];

// near names the colour of the eight that is nearest, so that text in any colour can be read on both backgrounds.
function near(r: number, g: number, b: number): string {
  const most = Math.max(r, g, b), least = Math.min(r, g, b);
  if (most - least < 48) return most > 170 ? 'white' : 'black';
  const half = (most + least) / 2;
  return names[(r > half ? 1 : 0) + (g > half ? 2 : 0) + (b > half ? 4 : 0)];
}

function ofPalette(n: number): string {
  if (n < 16) return names[n % 8];
  if (n > 231) return n > 243 ? 'white' : 'black';
  const step = (v: number) => (v ? 55 + v * 40 : 0);
  return near(step(Math.floor((n - 16) / 36)), step(Math.floor((n - 16) / 6) % 6), step((n - 16) % 6));
}

class Style {
  color = ''; back = ''; on = new Set<string>();
  apply(codes: string) {
    const n = codes.split(/[;:]/).map(Number);
    for (let i = 0; i < n.length; i++) {
      const c = n[i];
      if (c === 0) { this.color = this.back = ''; this.on.clear(); }
      else if (c === 38 || c === 48) {
        const name = n[i + 1] === 5 ? ofPalette(n[i + 2]) : near(n[i + 2], n[i + 3], n[i + 4]);
        if (c === 38) this.color = name; else this.back = name;
        i += n[i + 1] === 5 ? 2 : 4;
      } else if ((c >= 30 && c <= 37) || (c >= 90 && c <= 97)) this.color = c === 90 ? 'grey' : names[c % 10];
      else if ((c >= 40 && c <= 47) || (c >= 100 && c <= 107)) this.back = names[c % 10];
      else if (c === 39) this.color = '';
      else if (c === 49) this.back = '';
      else if (c === 22) { this.on.delete('bold'); this.on.delete('grey'); }
      else {
        const kind = { 1: 'bold', 2: 'grey', 3: 'italic', 4: 'underline', 7: 'inverse', 9: 'struck' }[c % 20];
        if (kind && c < 20) this.on.add(kind); else if (kind) this.on.delete(kind);
      }
    }
  }
  toString() {
    const back = this.back && `back-${this.back}`;
    // Text on a colour keeps its own, or it could not be read.
    return [back || (this.color && `ansi-${this.color}`), ...[...this.on].map((k) => `ansi-${k}`)].filter(Boolean).join(' ');
  }
}

// spans returns the plain text, the parts of it that have a style, and the offsets at which codes were taken out.
export function spans(raw: string): { text: string; styled: Span[]; gaps: number[] } {
  if (!any.test(raw)) return { text: raw, styled: [], gaps: [] };
  const styled: Span[] = [], gaps: number[] = [];
  const now = new Style();
  let text = '', end = 0, since = 0, style = '';
  for (const m of raw.matchAll(codes)) {
    text += raw.slice(end, m.index);
    gaps.push(text.length);
    // A carriage return within a line parts two texts, as in a progress bar.
    if (m[0] === '\r' && /\S/.test(text.slice(-1)) && /\S/.test(raw.charAt(m.index + 1))) text += ' ';
    end = m.index + m[0].length;
    const sgr = m[1] ?? m[2];
    if (sgr === undefined) continue;
    now.apply(sgr);
    if (style && text.length > since) styled.push({ from: since, to: text.length, style });
    since = text.length;
    style = String(now);
  }
  text += raw.slice(end);
  if (style && text.length > since) styled.push({ from: since, to: text.length, style });
  return { text, styled, gaps };
}
