import type { Entry } from '../../api';
import { download, type Form } from './download';
import { Pick } from '../pick';

// Save downloads the lines that are shown.
export const Save = ({ entries, columns }: { entries: Entry[]; columns: string[] }) => (
  <Pick icon="download" label="Download" title="Download as text, JSON or CSV" pick={(form) => download(form as Form, entries, columns)}>
    <option value="txt">Text</option><option value="jsonl">JSON lines</option><option value="csv">CSV</option>
  </Pick>
);
