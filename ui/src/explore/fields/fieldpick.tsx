import type { IconName } from '../../icons/icon';
import { useLoad } from '../load';
import { Pick } from '../pick';
import { type Catalogue, type Field, loadCatalogue, loadLabels } from './catalogue';

// Scope is the time range of an answer. The tag changes when the query runs again.
export interface Scope {
  start: number;
  end: number;
  tag: string;
}

// All parts of the page show the same answer, so they share the latest request.
let latest: { key: string; stop: AbortController; labels: Promise<Field[]>; all: Promise<Catalogue> } | undefined;

// knownFields returns the catalogue of a log query if the page has asked for it anyway.
export const knownFields = (log: string) => (latest?.key.endsWith(` ${log}`) ? latest.all : undefined);

// whenKnown calls a function with the fields of that catalogue, or with none if it fails, unless the user has left.
export function whenKnown(log: string, act: (fields: Field[]) => void) {
  const { hash } = location;
  const done = ({ fields = [] }: Partial<Catalogue>) => location.hash === hash && act(fields);
  knownFields(log)?.then(done, (error) => error.name === 'AbortError' || done({}));
}

// useFields loads the catalogue of a log query. The labels come first. Without a query it has the labels of all streams.
// The former catalogue stays while the next one loads, so the result names its own log query.
export function useFields(log: string, { start, end, tag }: Scope) {
  const key = `${tag} ${log}`;
  const request = () => {
    if (latest?.key !== key) {
      latest?.stop.abort();
      const stop = new AbortController();
      const labels = loadLabels(log, start, end, stop.signal);
      latest = { key, stop, labels, all: labels.then((found) => loadCatalogue(log, found, start, end, stop.signal)) };
    }
    return latest;
  };
  const labels = useLoad(() => request().labels, [key]);
  const all = useLoad(async () => ({ ...(await request().all), log }), [key]);
  return { fields: labels.data ?? [], warnings: [], log, ...all, ...all.data };
}

interface Props {
  icon: IconName;
  label: string;
  // text stands on the button in the place of the label.
  text?: string;
  fields: Field[];
  // none is the text of the option that picks no field.
  none?: string;
  pick: (field: Field | null) => void;
}

// FieldPick is a button that offers fields.
export function FieldPick({ icon, label, text, fields, none, pick }: Props) {
  return (
    <Pick
      icon={icon}
      label={label}
      text={text || label}
      class={text ? 'on' : ''}
      pick={(id) => pick(fields.find((field) => field.id === id) ?? null)}
    >
      {none && <option value="-">{none}</option>}
      {fieldOptions(fields)}
    </Pick>
  );
}

export const fieldOptions = (fields: Field[]) =>
  fields.map(({ id, title }) => (
    <option key={id} value={id}>
      {title}
    </option>
  ));
