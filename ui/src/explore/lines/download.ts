// What is saved of the lines. All of it is plain text, without the colours of terminals.
import type { Entry } from '../../api';
import { escaped } from '../../text';
import { plain } from './ansi';
import { csvCell } from './csv.mjs';
import { valueOf } from '../fields/fields';

// A line feed inside a line of txt is followed by spaces, so that the rest does not look like another entry.
const forms = {
  txt: { type: 'text/plain', text: (all: Entry[]) => all.map((e) => `${new Date(Number(e.ts.slice(0, -6))).toISOString()} ${plain(e.line).replaceAll('\n', '\n    ')}`) },
  jsonl: { type: 'application/x-ndjson', text: (all: Entry[]) => all.map((e) => escaped({ timestamp: e.ts, line: plain(e.line), labels: e.labels, ...e.meta })) },
  csv: {
    type: 'text/csv',
    text: (all: Entry[], columns: string[]) => [['time', ...columns.map(csvCell), 'line'], ...all.map((e) => [e.ts, ...columns.map((c) => csvCell(plain(valueOf(e, c)))), csvCell(plain(e.line))])].map((row) => row.join(',')),
  },
};

export type Form = keyof typeof forms;

export function save(name: string, type: string, text: string) {
  const a = document.createElement('a');
  a.href = URL.createObjectURL(new Blob([text], { type }));
  a.download = name;
  a.click();
  setTimeout(() => URL.revokeObjectURL(a.href), 10e3);
}

export const download = (form: Form, entries: Entry[], columns: string[]) => save(`logs.${form}`, forms[form].type, forms[form].text(entries, columns).join('\n') + '\n');
