import type { Form } from './download';
import { Pick } from '../pick';

// Save offers the forms of a download. what says which lines it has.
export const Save = ({ what, save }: { what: string; save: (form: Form) => void }) => (
  <Pick icon="download" label="Download" title={`Download ${what} as text, JSON or CSV`} pick={(form) => save(form as Form)}>
    <optgroup label={`Download ${what}`}><option value="txt">Text</option><option value="jsonl">JSON lines</option><option value="csv">CSV</option></optgroup>
  </Pick>
);
