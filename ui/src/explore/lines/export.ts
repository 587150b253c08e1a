// All lines of a query, from the store's export.
import { type Entry, LokiError, lineHeaders, queryRange, request } from '../../api';
import { allPages, from, type Load, type Span } from './pages';

// stopped is the status of a query that somebody has stopped in the store.
const stopped = 422;
const retries = 3;

// readExport yields the entries and warnings of a response as they arrive. It holds back the entries of the latest
// instant, so that another export can go on from that instant, which it yields as next.
async function* readExport(response: Response) {
  const reader = (response.body as ReadableStream).pipeThrough(new TextDecoderStream()).getReader();
  const held: Entry[] = [];
  for (let partial = ''; ;) {
    const chunk = await reader.read().catch(() => null);
    // A proxy may end a broken response cleanly, so only the store's last record counts.
    if (!chunk || chunk.done) throw new Error('The connection to the store was lost.');
    const records = (partial + chunk.value).split('\n');
    partial = records.pop() as string;

    const warnings: string[] = [];
    let end: { status: string; code: number; error: string } | undefined;
    for (const text of records) {
      const { timestamp: ts, line, labels, ...rest } = JSON.parse(text);
      if (ts) held.push({ ts, line, labels, meta: rest, id: ts });
      else warnings.push(...(rest.warning ? [rest.warning] : (rest.warnings ?? [])));
      if (rest.status) end = rest;
    }
    const finished = end && end.status !== 'error';
    const next = held.at(-1)?.ts;
    yield { entries: held.splice(0, finished ? held.length : held.findIndex((e) => e.ts === next)), warnings, next };
    if (finished) return;
    if (end) throw new LokiError(end.code, end.error);
  }
}

// allLines yields all lines of a span, or throws. It resumes a broken export, which a gateway sends to another member.
// After some attempts without new lines it turns pages: the store or its gateway may lack the route, or only an export
// may exceed a limit. allowed is a limit of lines that the store is known to accept. flags are for lineHeaders.
export async function* allLines(
  query: string,
  whole: Span,
  flags: string[],
  signal: AbortSignal,
  allowed: number,
  pauseMs = 1000,
) {
  let span = whole;
  for (let failures = 0; ;) {
    try {
      const init = { signal, headers: lineHeaders('Source=ui', flags), cache: 'no-store' as const };
      const response = await request('/logstore/api/v1/export', { query, ...span, incomplete: 'ok' }, init);
      for await (const part of readExport(response)) {
        yield part;
        if (part.next && part.entries.length) {
          span = from(span, part.next);
          failures = 0;
        }
      }
      return;
    } catch (error) {
      const status = error instanceof LokiError ? error.status : 500;
      if (signal.aborted || status === stopped) throw error;
      if (failures >= (status < 500 ? 1 : retries)) break;
      await new Promise((resume) => setTimeout(resume, failures * pauseMs));
      failures++;
    }
  }
  const load: Load = (part, limit) => queryRange({ query, ...part, limit }, 'Source=ui', signal, flags);
  yield* allPages(load, span, allowed);
}
