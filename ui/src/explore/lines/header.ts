// The header that a logger writes before the message of a plain line. A row has columns for the time and the level, so
// it begins with the message. In doubt a word belongs to the message.
import { type Level, toLevel } from '../../level';
import spellings from '../../levelnames.json';

const date = String.raw`(?:\d{4}[-/]\d\d[-/]\d\d[T ]|[A-Z][a-z]{2} [ \d]\d |[IWEF]\d{4} )?`;
const time = String.raw`\[?${date}\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z| ?[+-]\d\d:?\d\d| UTC)?(?:\]|:?(?=\s))`;
const names = Object.values(spellings).join(' ').replaceAll(' ', '|').toUpperCase();
const level = String.raw`\[ ?(?:${names}|${names.toLowerCase()}) *\]:?|(?:${names})(?::|(?=\s))`;
const id = String.raw`\b(?:[Tt]race|[Ss]pan)[_.-]?(?:id|Id|ID)(?:=|: ?)[\w-]*,?|\b[0-9a-f]{32}(?:,[0-9a-f]{16})?(?=\])`;
const separator = String.raw`[-|:](?=\s)`;

// A token ends the header so far, or is a name that belongs to the header only if such a token follows. Prose is neither.
const token = new RegExp(
  String.raw`(?:(${time})|(${level})|(\[[^\]]*?(?:${id})[^\]]*\]:?|${id}|${separator})|\[[^\]]*\]\S*|` +
    String.raw`[A-Za-z]*[^A-Za-z\s]\S*|[a-z]+(?= +(?:[-|[]|${id})))[ \t]*`,
  'gy',
);
const ids = new RegExp(`(?:${id}) ?`, 'g');
const longest = 400;

const leadingTime = new RegExp(`^${time}\\s+(?:std(?:out|err) [FP] )?`);

// withoutTime removes the time that kubectl logs --timestamps, or a container runtime, writes before a line.
export const withoutTime = (line: string) => line.replace(leadingTime, '');

// headerOf returns where the message begins, and the rest of the header: thread, logger and the like. A level other
// than `shown` is part of that rest.
export function headerOf(text: string, shown?: Level): { from: number; source: string } {
  let header = { from: 0, source: '' };
  let source = '';
  let timed = false;
  let levelled = false;
  for (const match of `${text.slice(0, longest).split('\n')[0]}\n`.matchAll(token)) {
    const [all, isTime, isLevel, isEnd] = match;
    const isSeparator = isEnd?.length === 1;
    // A later time is what the message speaks of, and a separator alone makes no header.
    if (isTime ? timed || source : isSeparator && !header.from) break;
    timed ||= !!isTime;
    levelled ||= !!isLevel;
    const repeated = isTime || (isLevel && (!shown || toLevel(isLevel.replace(/[^\p{L}\d]/gu, '')) === shown));
    if (!repeated && !isSeparator) source += all.replace(ids, '').replace(/^\[\s*\]:?\s*/, '');
    if (!isTime && !isLevel && !isEnd) continue;
    header = { from: match.index + all.length, source: source.replace(/\s+/g, ' ').trim() };
    if (isSeparator && levelled && source) break;
  }
  return text.slice(header.from).trim() ? header : { from: 0, source: '' };
}
