// What the row of an entry says: the message or request first, quiet fields behind it, and the exception of a stack
// trace below. The cause of a failure follows the message, or stands below it if it would be out of sight there. What
// a row leaves out comes back if the query matched it.
import type { Entry } from '../../api';
import { plural, seconds } from '../../units';
import { plain, type Span, spans } from './ansi';
import { attributesOf, type InStream } from './attributes';
import { excerpt, type Piece, type Shown } from './excerpt';
import { fold } from './fold';
import type { Find, Term } from './matches';
import { causeOf, exceptionsOf, type Field, headerOf, meaningOf, saidBy, showsAll } from './message';
import { type Request, requestIn, requestInFields } from './request';

export interface Layout {
  find: Find;
  // room is the number of characters in sight; it is infinite if rows wrap.
  room: number;
  // target is the width of the paths of access logs, or 0 if these are not aligned.
  target: number;
  // shown are the names that have columns.
  shown: string[];
  inStream?: InStream;
}

// traceback is how Python announces its frames.
const traceback = /[ +]*(Exception Group )?Traceback \(most recent call last\):$/;

const piece = (text: string, kind = ''): Piece => ({ kind, text });

const statusKind = (status: string) => `status s${status[0]}`;

function requestPieces({ status, method, target, duration, client, rest }: Request, width: number): Piece[] {
  const pad = (n: number) => (width ? n : 0);
  const room = width + 4 - Math.max(4, method.length);
  const fitted = width && target.length > room ? `${target.slice(0, room - 1)}…` : target.padEnd(pad(room));
  const [, path, query] = /([^? ]*)(.*)/.exec(fitted)!;
  return [
    piece(status, statusKind(status)),
    piece(` ${method.padEnd(pad(4))} `),
    piece(path, 'em'),
    piece(query),
    piece(duration ? ` ${seconds(Number(duration)).padStart(pad(7))}` : ''),
    piece(client ? `  ${client.padEnd(pad(15))}` : ''),
    piece(rest && ` ${rest}`, 'i'),
  ];
}

// fieldPieces writes the fields of an entry with their names. Those that are hidden or only in the details come
// back if the query matched them and the row has their value nowhere else. Those that are drawn in part come last.
function fieldPieces(entry: Entry, elsewhere: Field[], partly: Field[], drawn: Piece[], layout: Layout): Piece[] {
  const { find, room, inStream } = layout;
  const { constant = [], last = [] } = inStream?.(entry) ?? {};
  const hidden = [...layout.shown, ...constant];
  const fields = saidBy(entry)?.rest ?? [];
  const details: typeof fields = attributesOf(entry).filter(([name]) => !fields.some(([other]) => other === name));
  const unseen = find.terms.filter((term) => !term.passive && !drawn.some((p) => term(p.text).length));
  const onlyInDetails = unseen.filter((term) => !fields.some(([, value]) => term(value).length));
  const matched = onlyInDetails.flatMap((term) => details.filter(([, value]) => term(value).length).slice(0, 1));
  const all = [...new Set([...fields, ...matched, ...details.filter(([name]) => last.includes(name))])];
  const place = (field: Field) => (partly.includes(field) ? last.length : last.indexOf(field[0]));
  all.sort((a, b) => place(a) - place(b));
  return all.flatMap((field) => {
    const [name, value, label = name] = field;
    const isHidden = hidden.includes(name) || elsewhere.includes(field);
    if (isHidden && !unseen.some((term) => term(plain(value)).length)) return [];
    const shown = room < Infinity ? plain(value).replace(/\s*\n\s*/g, ' ') : plain(value);
    const failed = /status(_?code)?$/i.test(name) && /^[45]\d\d$/.test(shown);
    return [piece(' '), piece(plain(label), 'i'), piece(' '), piece(shown, failed ? statusKind(shown) : '')];
  });
}

// matchesLeftOut returns the pieces that show the matches which a row lacks. A match of a field's name and value, such
// as `"status":500`, has no such text in the row: its term is replaced by one for the value.
function matchesLeftOut(line: string, pieces: Piece[], terms: Term[]): Piece[] {
  return terms.flatMap((term, i) => {
    const hit = !term.passive && !pieces.some((p) => term(p.text).length) && term(line)[0];
    if (!hit) return [];
    const [from, to] = hit;
    const [value, name] = (line.slice(from, to).match(/[^\s"=:,{}[\]]+/g) ?? []).reverse();
    if (name && pieces.some((p) => p.text.startsWith(value))) {
      terms[i] = (text) => (text.startsWith(value) ? [[0, value.length]] : []);
      return [];
    }
    const before = /[^\s,]*$/.exec(line.slice(Math.max(0, from - 30), from))![0];
    const after = /[^\s,]*/.exec(line.slice(to, to + 30))![0];
    const text = before + line.slice(from, to).replace(/\n/g, ' ') + after;
    terms[i] = (other) => (other === text ? [[before.length, text.length - after.length]] : []);
    return [piece(' … ', 'i'), piece(text)];
  });
}

// withoutHeader replaces a term whose match runs from the header into the message, as that of a whole line does, by a
// term for the part in the message.
function withoutHeader(term: Term, line: string, messageStart: number): Term {
  const hit = messageStart > 0 && term(line).find(([from, to]) => from < messageStart && to > messageStart);
  if (!hit) return term;
  const [shown] = line.slice(messageStart, hit[1]).split('\n');
  return (text) => (text.startsWith(shown) ? [[0, shown.length]] : term(text));
}

const shifted = (styled: Span[], by: number) => styled.map((s) => ({ ...s, from: s.from - by, to: s.to - by }));

// thrownBy returns the exceptions that get lines of their own, and the fields that have them. A single word, as in
// error_type=timeout, needs its name and so stays a field.
function thrownBy(entry: Entry): { exceptions: string[]; thrownIn: string[] } {
  const exceptions = exceptionsOf(entry);
  const { fields = [], stack_field } = meaningOf(entry).exception ?? {};
  const isWord = fields.length === 1 && !stack_field && /^[\w.]+$/.test(exceptions[0]);
  return isWord ? { exceptions: [], thrownIn: [] } : { exceptions, thrownIn: fields };
}

// isDrawn tells whether the text of a failure stands for a whole field. The lines of an exception stand for one stack
// trace, whose frames are left to the open line.
function isDrawn(entry: Entry, field: Field, failure: string): boolean {
  const [name, , , elements = []] = field;
  const isOneStack = name === meaningOf(entry).exception?.stack_field && elements.length < 2;
  return isOneStack || showsAll(failure, field);
}

// says tells whether a text has an exception, which the store may have shortened or introduced in its own words.
function says(line: string, exception: string): boolean {
  const bare = (s: string) => s.replace(/[\s:]/g, '');
  return bare(line).includes(bare(exception.replace(/^Caused by/, '').split('…')[0]));
}

// inSight tells whether the first characters of a line have a whole text, which the line may write with escapes.
function inSight(line: Shown[], room: number, text: string): boolean {
  const bare = (s: string) => s.replace(/[\s\\]/g, '');
  const drawn = line.map((p) => p.text.slice(p.from, p.to)).join('');
  return bare(drawn.slice(0, room - 1)).includes(bare(text));
}

// rowOf returns the lines of a row, and what its button for the whole entry says, if it has one.
export function rowOf(entry: Entry, layout: Layout, whole = false): { lines: Shown[][]; rest: string } {
  const { find, room } = layout;
  const said = saidBy(entry);
  const raw = spans(said ? said.message : entry.line);
  const { from, source } = headerOf(raw.text, entry);
  const text = raw.text.slice(from).replace(/^\n+/, '');
  const start = raw.text.length - text.length;
  const message = (a: number, b: number): Piece[] => [
    { kind: 'em', text: text.slice(a, b), styled: shifted(raw.styled, start + a) },
  ];

  const { exceptions, thrownIn } = thrownBy(entry);
  const request = requestIn(raw.text, entry);
  const below = exceptions.map((exception) => [piece(exception, 'thrown')]);
  const textLines = text.trimEnd().split('\n');
  const hasTrace = exceptions.length > 0 && !thrownIn.length && textLines.length > 2;
  const exceptionIsDeep = hasTrace && !says(textLines.slice(0, 2).join(''), exceptions[0]);
  let lines: Piece[][];
  let rest = '';
  if (request) lines = [requestPieces(request, layout.target)];
  else if (whole) lines = [message(0, text.length)];
  else if (exceptionIsDeep) {
    const first = textLines[0].replace(traceback, '');
    lines = [...(first ? [message(0, first.length)] : []), ...below];
    rest = `+ ${plural(textLines.length - lines.length, 'line')}`;
  } else {
    const folded = fold(text, find(text));
    rest = folded.rest;
    lines = folded.parts.flatMap(([a, b], i) => [
      ...(i ? [[piece('⋯', 'i')]] : []),
      ...[...text.slice(a, b).trimEnd().matchAll(/^.*/gm)].map((m) => message(a + m.index, a + m.index + m[0].length)),
    ]);
  }
  const visible = lines.flat().map((p) => (whole || p.kind === 'thrown' ? p.text : p.text.slice(0, room)));
  // The exception of a field must be in sight to its end. That of the message is not repeated for its length alone.
  const enough = thrownIn.length ? Infinity : room / 2;
  const isVisible = (exception: string) => says(visible.join(''), exception.slice(0, enough));
  lines.push(...below.filter(([exception]) => !isVisible(exception.text)));
  // A record may have nothing but an exception.
  if (!text && lines.length > 1) lines.shift();

  const [first] = lines;
  const served = request ? undefined : requestInFields(entry, layout.shown, visible[0]);
  for (const [part, value] of Object.entries(served?.parts ?? {})) {
    if (value) first.push(piece(' '), piece(value, part === 'status' ? statusKind(value) : ''));
  }
  const found = causeOf(entry);
  const cause = found && !layout.shown.includes(found.name) ? found : undefined;
  const causePieces = cause ? [piece(' '), piece(cause.label, 'i'), piece(' '), piece(cause.text, 'cause')] : [];
  // Plain text already has its pairs.
  if (said?.rest.some(([name]) => name === cause?.name)) first.push(...causePieces);
  if (source && !request) first.push(piece(` ${plain(source)}`, 'i'));
  const ofFailure = said?.rest.filter(([name]) => thrownIn.includes(name) || name === cause?.name) ?? [];
  const partly = ofFailure.filter((field) => !isDrawn(entry, field, [...exceptions, cause?.text].join('\n')));
  const elsewhere = [...(served?.fields ?? []), ...ofFailure.filter((field) => !partly.includes(field))];
  first.push(...fieldPieces(entry, elsewhere, partly, lines.flat(), layout));
  const terms = find.terms.map((term) => withoutHeader(term, raw.text, start));
  first.push(...matchesLeftOut(plain(entry.line), lines.flat(), terms));

  const width = whole ? Infinity : room;
  const fit = (line: Piece[]) => excerpt(line, terms, width);
  const fitted = lines.map(fit);
  if (cause && !fitted.some((line) => inSight(line, width, cause.text))) {
    fitted[0] = fit(first.filter((p) => !causePieces.includes(p)));
    fitted.push(fit(causePieces.slice(1)));
  }
  return { lines: fitted, rest };
}
