import { useEffect, useRef, useState } from 'preact/hooks';
import { searchTable } from '../../api';
import { Notice } from '../../parts';
import { count, plural } from '../../units';
import type { Shown } from '../shown';
import { download, type Form, flagsOf, headerOf, rowsOf, saveParts } from './download';
import { allLines } from './export';
import { spanOf } from './pages';

// Job is a download that runs, or that has ended with something to say.
interface Job {
  form: Form;
  parts: Blob[];
  lines: number;
  total: number;
  warnings: string[];
  running: boolean;
  // reason says why the download ended before its last line.
  reason: string;
}

// useDownload saves all lines of an answer's query. It goes on while the user looks at other lines.
export function useDownload() {
  const [job, setJob] = useState<Job | null>(null);
  const current = useRef<AbortController | null>(null);
  useEffect(() => () => current.current?.abort(), []);

  const start = async (form: Form, shown: Shown, columns: string[], total: number) => {
    const { search, table, direction } = shown;
    const { entries, warnings } = shown.answer;
    if (!shown.left && !shown.skipped && !table?.cut) return download(form, entries, columns, warnings.length > 0);
    current.current?.abort();
    const controller = new AbortController();
    current.current = controller;
    // The browser keeps blobs outside the page's heap, and may move them to its disk.
    const parts = [new Blob([headerOf(form, columns)])];
    const state: Job = { form, parts, lines: 0, total, warnings: [], running: true, reason: '' };
    setJob({ ...state });
    const redraw = setInterval(() => controller.signal.aborted || setJob({ ...state }), 250);
    try {
      const span = spanOf(shown.start, shown.end, direction);
      const flags = flagsOf(form, columns);
      // Only the store can sort. It warns if a sorted list is longer than its limit.
      const pages = table
        ? [searchTable({ q: search!.pipes!.resolved ?? search!.text, direction }, shown, controller.signal)]
        : allLines(shown.query, span, flags, controller.signal, shown.limit);
      for await (const { entries, warnings } of pages) {
        parts.push(new Blob([rowsOf(form, entries, columns)]));
        state.lines += entries.length;
        state.warnings = [...new Set([...state.warnings, ...warnings])];
      }
      saveParts(state.warnings.length ? 'logs-incomplete' : 'logs', form, parts);
    } catch (error) {
      state.reason = controller.signal.aborted ? 'It was cancelled.' : (error as Error).message;
    }
    clearInterval(redraw);
    controller.abort();
    if (current.current !== controller) return;
    setJob(state.reason || state.warnings.length ? { ...state, running: false } : null);
  };
  return { job, start, stop: () => current.current?.abort(), dismiss: () => setJob(null) };
}

export type Download = ReturnType<typeof useDownload>;

// DownloadNotice shows how far a download is, and what its file lacks.
export function DownloadNotice({ download: { job, stop, dismiss } }: { download: Download }) {
  if (!job) return null;
  const lines =
    job.total > job.lines ? `${count(job.lines)} of ${plural(job.total, 'line')}` : plural(job.lines, 'line');
  if (job.running) {
    return (
      <div class="notice slow" role="status">
        <p>
          <strong>Downloading:</strong> {lines}
        </p>
        <button type="button" class="b" onClick={stop}>
          Stop
        </button>
      </div>
    );
  }
  const savePart = () => {
    saveParts('logs-incomplete', job.form, job.parts);
    dismiss();
  };
  return (
    <Notice kind="odd" act={dismiss} label="Close">
      <strong>{job.reason ? `The download stopped after ${lines}.` : 'The file may be incomplete.'}</strong>{' '}
      {job.reason} {job.warnings.join(' ')}{' '}
      {job.reason && job.lines > 0 && (
        <button type="button" class="b" onClick={savePart}>
          Save partial file
        </button>
      )}
    </Notice>
  );
}
